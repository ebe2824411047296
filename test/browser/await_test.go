//go:build system

package browser

import "testing"

// An expression can throw while the page is still rendering. This one returns false, then throws, then returns true.
func TestAwaitOutlastsAnException(t *testing.T) {
	openBrowser(t).await("a third try", `(window.tries = (window.tries ?? 0) + 1) === 2 ? null.text : window.tries > 2`)
}
