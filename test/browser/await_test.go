//go:build system

package browser

import "testing"

// An expression often throws while the page is half drawn, also after it was false once.
func TestAwaitOutlastsAnException(t *testing.T) {
	openBrowser(t).await("a third try", `(window.tries = (window.tries ?? 0) + 1) === 2 ? null.text : window.tries > 2`)
}
