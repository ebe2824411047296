package layeredit

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
)

// transaction changes the working tree in steps, and can undo them all.
type transaction struct {
	editor *Editor
	root   *os.Root
	// originals has the earlier content of each changed file, or nil if it did not exist.
	originals map[string][]byte
}

// transact calls a function, and restores the files if it fails.
func (e *Editor) transact(change func(*transaction) error) error {
	root, err := os.OpenRoot(e.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	tx := &transaction{editor: e, root: root, originals: map[string][]byte{}}
	err = change(tx)
	if err == nil {
		return nil
	}
	if undoErr := tx.undo(); undoErr != nil {
		return fmt.Errorf("%w\nUndoing the edit failed, so some files are changed after all; git status lists them: %w",
			err, undoErr)
	}
	return err
}

// undo restores the files.
func (tx *transaction) undo() (err error) {
	for name, content := range tx.originals {
		err = errors.Join(err, replaceFile(tx.root, name, content))
	}
	clear(tx.originals)
	return err
}

// nothingChanged begins the error of an edit that was undone.
const nothingChanged = "nothing is changed, because "

// write replaces files, and returns the new configuration. It fails if an environment becomes invalid.
func (tx *transaction) write(ctx context.Context, files map[string][]byte) (configuration, error) {
	for name, content := range files {
		old, err := tx.root.ReadFile(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return configuration{}, err
		}
		if err := replaceFile(tx.root, name, content); err != nil {
			return configuration{}, err
		}
		if _, saved := tx.originals[name]; !saved {
			tx.originals[name] = old
		}
	}
	environments := tx.editor.valid()
	after := tx.editor.read(ctx, environments)
	if err := after.firstFailure(environments); err != nil {
		return after, fmt.Errorf(nothingChanged+"the configuration would be wrong in %w", err)
	}
	return after, nil
}

// changed returns the files that were written or deleted, sorted.
func (tx *transaction) changed() []string { return slices.Sorted(maps.Keys(tx.originals)) }

// unverified warns of the invalid environments that may read a changed file.
func (tx *transaction) unverified() (warnings []string) {
	if !slices.ContainsFunc(tx.changed(), isCommon) {
		return nil
	}
	for _, environment := range slices.Sorted(maps.Keys(tx.editor.failures)) {
		warnings = append(warnings, "the layers of "+environment+" may change too; its configuration is invalid, so it was not compared")
	}
	return warnings
}

// replaceFile writes a file in one step, so that a full disk costs nobody's uncommitted work. Nil content deletes it.
func replaceFile(root *os.Root, name string, content []byte) error {
	if content == nil {
		return root.Remove(name)
	}
	if err := root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	mode := fs.FileMode(0o644)
	temporary := name + ".honua-new"
	if info, err := root.Stat(name); err == nil {
		mode = info.Mode().Perm()
	}
	defer func() { _ = root.Remove(temporary) }() // it is gone if all went well
	if err := root.WriteFile(temporary, content, mode); err != nil {
		return err
	}
	return root.Rename(temporary, name)
}
