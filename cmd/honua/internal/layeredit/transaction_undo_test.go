package layeredit

import (
	"errors"
	"strings"
	"testing"
)

func TestFailedUndoSaysThatFilesAreChanged(t *testing.T) {
	refused := errors.New(nothingChanged + "the layer is invalid")
	err := (&Editor{dir: t.TempDir()}).transact(func(tx *transaction) error {
		tx.originals["layers.yaml"] = []byte("earlier")
		if err := tx.root.MkdirAll("layers.yaml/in-the-way", 0o755); err != nil { // no file can be renamed onto it
			t.Fatal(err)
		}
		return refused
	})
	if !errors.Is(err, refused) || !strings.Contains(err.Error(), "some files are changed after all") {
		t.Errorf("got %v", err)
	}
}
