package identity

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCopiedNoticesOnlyOtherFiles(t *testing.T) {
	for name, test := range map[string]struct {
		change func(directory string) (string, error)
		want   bool
	}{
		"unchanged": {func(directory string) (string, error) { return directory, nil }, false},
		"renamed": {func(directory string) (string, error) {
			return directory + "-renamed", os.Rename(directory, directory+"-renamed")
		}, false},
		"with another mode, as a Kubernetes volume gets": {func(directory string) (string, error) {
			return directory, os.Chmod(filepath.Join(directory, OriginFile), 0o660)
		}, false},
		"from a release without the file": {func(directory string) (string, error) {
			return directory, os.Remove(filepath.Join(directory, OriginFile))
		}, false},
		"copied": {func(directory string) (string, error) {
			return directory + "-copy", os.CopyFS(directory+"-copy", os.DirFS(directory))
		}, true},
		"restored in place after another start": {func(directory string) (string, error) {
			path := filepath.Join(directory, OriginFile)
			saved, err := os.ReadFile(path)
			return directory, errors.Join(err, ClaimOrigin(directory), os.WriteFile(path, saved, 0o600))
		}, true},
	} {
		directory := filepath.Join(t.TempDir(), "cluster")
		if err := errors.Join(os.Mkdir(directory, 0o700), ClaimOrigin(directory)); err != nil {
			t.Fatal(err)
		}
		directory, err := test.change(directory)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := Copied(directory); got != test.want || err != nil {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}
