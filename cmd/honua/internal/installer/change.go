package installer

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/honua-io/honua-gitops/internal/config"
)

// file is the state that a path should have.
type file struct {
	Path    string `json:"path"`
	Content []byte `json:"content"`
	Absent  bool   `json:"absent"`
	Access  access `json:"access"`
}

// undo has what a change has replaced.
type undo struct {
	Files []file `json:"files"`
	// Binary is set if the replaced binary is previousBinary.
	Binary bool `json:"binary"`
}

// put adds a file to the change, and reports whether it differs from the installed one.
func (in *installer) put(path string, content []byte, access access) bool {
	if installed, err := os.ReadFile(path); err == nil && bytes.Equal(installed, content) {
		return false
	}
	in.change = append(in.change, file{Path: path, Content: content, Access: access})
	return true
}

// nextContent returns what a file has after the change.
func (in *installer) nextContent(path string) ([]byte, error) {
	if i := slices.IndexFunc(in.change, func(f file) bool { return f.Path == path }); i >= 0 {
		return in.change[i].Content, nil
	}
	return os.ReadFile(path)
}

// nextSettings returns the node's settings after the change.
func (in *installer) nextSettings() (*config.Config, error) {
	content, err := in.nextContent(in.layout.Settings())
	if err != nil {
		return nil, err
	}
	return config.Parse(in.layout.Settings(), content, in.environ)
}

// commit makes the change. If that fails, as on a full disk, it puts back what it has replaced.
func (in *installer) commit() (undo, error) {
	var replaced undo
	if err := in.replaceAll(&replaced); err != nil {
		if undoErr := in.putBack(replaced); undoErr != nil {
			return undo{}, errors.Join(err, undoErr)
		}
		return undo{}, fmt.Errorf("the new files were not installed, and the previous ones are in place: %w", err)
	}
	for _, note := range in.notes {
		in.say("%s", note)
	}
	return replaced, nil
}

func (in *installer) replaceAll(replaced *undo) error {
	if in.newBinary {
		binary := in.Root + LocalBinary
		hadOne := exists(binary)
		if hadOne {
			if err := link(binary, in.Root+previousBinary); err != nil {
				return err
			}
		}
		replaced.Binary = hadOne
		if err := rename(in.Root+UploadedBinary, binary); err != nil {
			return err
		}
	}
	for _, next := range in.change {
		content, err := readIfExists(next.Path)
		if err != nil {
			return err
		}
		if err := in.write(next); err != nil {
			return err
		}
		replaced.Files = append(replaced.Files, file{Path: next.Path, Content: content, Absent: content == nil, Access: next.Access})
	}
	return nil
}

// putBack restores as much as it can.
func (in *installer) putBack(replaced undo) error {
	var errs []error
	for _, previous := range slices.Backward(replaced.Files) {
		errs = append(errs, in.write(previous))
	}
	if replaced.Binary {
		errs = append(errs, link(in.Root+previousBinary, in.Root+LocalBinary))
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("not all previous files were put back: %w", err)
	}
	return nil
}

// link gives a file a second name, which it replaces atomically. That needs no disk space.
func link(from, to string) error {
	next := to + nextSuffix
	_ = os.Remove(next)   // an interrupted call may have left it
	defer os.Remove(next) //nolint:errcheck // rename leaves it only if both names are the same file
	if err := os.Link(from, next); err != nil {
		return err
	}
	return rename(next, to)
}
