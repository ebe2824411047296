package blobstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDeletedDirectoriesAreRecreated(t *testing.T) {
	for _, suffix := range []string{"", "-partial"} {
		t.Run("data"+suffix, func(t *testing.T) {
			s := open(t, Config{})
			deleted := s.config.Directory + suffix

			must(t, os.RemoveAll(deleted))
			must(t, s.Verify(put(t, s, "roads")))

			must(t, os.RemoveAll(deleted))
			_, err := receive(s, "wells", "wells")
			must(t, err)
			must(t, s.Sync())
			must(t, s.Verify(hashOf("wells")))

			must(t, os.RemoveAll(deleted))
			must(t, s.Erase())
		})
	}
}

func TestDeletedParentDirectoryIsNotRecreated(t *testing.T) {
	s := open(t, Config{})
	parent := filepath.Dir(s.config.Directory)
	must(t, os.RemoveAll(parent))
	if _, err := s.Put(5, strings.NewReader("roads")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Put returned %v", err)
	}
	if _, err := os.Stat(parent); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the parent exists again: %v", err)
	}
}
