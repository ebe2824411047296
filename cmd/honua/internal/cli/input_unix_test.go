//go:build unix

package cli

import (
	"strings"
	"testing"
)

func TestEndlessInputIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := ReadInput("/dev/zero"); err == nil || !strings.Contains(err.Error(), "more than") {
		t.Errorf("got %v, want an error about the size", err)
	}
}
