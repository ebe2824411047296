package cli

import (
	"os"
	"path/filepath"
	"testing"
)

// A file of the largest allowed size is read completely. One more byte is an error.
func TestInputIsBounded(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "state.json")
	for size, ok := range map[int]bool{maxInput: true, maxInput + 1: false} {
		if err := os.WriteFile(path, make([]byte, size), 0o600); err != nil {
			t.Fatal(err)
		}
		content, err := ReadInput(path)
		if (err == nil) != ok || (ok && len(content) != size) {
			t.Errorf("%d bytes: %d read, %v", size, len(content), err)
		}
	}
}
