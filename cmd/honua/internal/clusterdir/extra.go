package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// readExtraFiles adds honua.env and the folder of extra files to the files of an archive, if the directory has them.
func (d *Dir) readExtraFiles(files map[string][]byte) error {
	root := os.DirFS(d.path)
	size := 0
	add := func(name string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) && path.Dir(name) == "." {
			return d.checkAbsent(name)
		}
		if err != nil || entry.IsDir() {
			return err
		}
		if !nodearchive.IsExtra(name) {
			return fmt.Errorf("%q cannot be installed: %s must be a folder, whose names have no backslash or control character",
				name, nodearchive.ExtraFolder)
		}
		info, err := fs.Stat(root, name) // it follows a link
		if err != nil {
			return err
		}
		size += int(info.Size())
		if !info.Mode().IsRegular() || size > nodearchive.MaxExtraBytes {
			return fmt.Errorf("%q cannot be installed: only regular files are, up to %d MiB in total", name, nodearchive.MaxExtraBytes>>20)
		}
		files[name], err = fs.ReadFile(root, name)
		return err
	}
	if err := errors.Join(fs.WalkDir(root, nodearchive.Environment, add), fs.WalkDir(root, nodearchive.ExtraFolder, add)); err != nil {
		return fmt.Errorf("%s: %w", d.path, err)
	}
	// systemd would skip an invalid line, and write it to the journal with its secret.
	if _, err := nodearchive.ParseEnvironment(files[nodearchive.Environment]); err != nil {
		return fmt.Errorf("%s: %w", d.file(nodearchive.Environment), err)
	}
	return nil
}

// checkAbsent fails for a link that leads nowhere, such as into a vault that is not mounted.
func (d *Dir) checkAbsent(name string) error {
	if _, err := os.Lstat(d.file(name)); err == nil {
		return fmt.Errorf("%s is a link to a file that does not exist", name)
	}
	return nil
}

// Exposure returns a warning if other users may enter the directory, as after a checkout from Git.
func (d *Dir) Exposure() []string {
	info, err := os.Stat(d.path)
	if err != nil || !tlsfiles.OthersMayRead(info) {
		return nil
	}
	return []string{fmt.Sprintf("other users may read %s (mode %#o), and whoever has its keys controls the cluster: run chmod -R go= %s",
		d.path, info.Mode().Perm(), shell.QuoteIfNeeded(d.path))}
}
