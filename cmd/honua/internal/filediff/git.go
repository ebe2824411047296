package filediff

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// clone is the root of a Git repository. It is read with the user's git, which knows their ignore rules and filters.
type clone string

func (c clone) run(ctx context.Context, stdout io.Writer, args ...string) error {
	options := []string{"-C", string(c), "--no-optional-locks", "--no-replace-objects", "-c", "core.fsmonitor="}
	command := exec.CommandContext(ctx, "git", append(options, args...)...)
	var stderr strings.Builder
	command.Stdout = stdout
	command.Stderr = &stderr
	if err := command.Run(); err != nil {
		return fmt.Errorf("git %s: %w: %s", args[0], err, terminal.Sanitize(strings.TrimSpace(stderr.String())))
	}
	return nil
}

// fields returns the output of a command with the option -z.
func (c clone) fields(ctx context.Context, args ...string) ([]string, error) {
	var out strings.Builder
	err := c.run(ctx, &out, args...)
	return strings.FieldsFunc(out.String(), func(r rune) bool { return r == 0 }), err
}

// workingTree stands for the files on disk where a commit is expected.
const workingTree = ""

// emptyTree is the tree without files, which every repository knows.
const emptyTree = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"

// rename has the old and the new name of a changed file. They are equal unless it was renamed.
type rename struct{ from, to string }

// changes lists the files that differ between two commits. In the working tree, these include untracked ones.
func (c clone) changes(ctx context.Context, from, to string) (changes []rename, err error) {
	args := []string{"diff", "--name-status", "-z", "--find-renames", "--ignore-submodules", from}
	if to != workingTree {
		args = append(args, to)
	}
	fields, err := c.fields(ctx, append(args, "--")...)
	if err != nil {
		return nil, err
	}
	for len(fields) >= 2 {
		last := 1
		if fields[0][0] == 'R' && len(fields) > 2 {
			last = 2
		}
		changes = append(changes, rename{fields[1], fields[last]})
		fields = fields[last+1:]
	}
	if to != workingTree {
		return changes, nil
	}
	untracked, err := c.fields(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	for _, name := range untracked {
		changes = append(changes, rename{name, name})
	}
	return changes, err
}

// files finds the regular files of a commit. With asCheckedOut they get the line endings and the encoding that they would
// have in the working tree.
func (c clone) files(ctx context.Context, commit string, asCheckedOut bool) (finder, error) {
	if commit == workingTree {
		return onDisk(func(name string) string { return filepath.Join(string(c), name) }, os.Lstat), nil
	}
	entries, err := c.fields(ctx, "ls-tree", "-r", "-z", commit)
	blobs := make(map[string]string, len(entries))
	for _, entry := range entries {
		header, name, _ := strings.Cut(entry, "\t")
		if mode, id, isBlob := strings.Cut(header, " blob "); isBlob && strings.HasPrefix(mode, "100") {
			blobs[name] = id
		}
	}
	return func(name string) (part, bool) {
		id, found := blobs[name]
		args := []string{"cat-file", "blob", id}
		if asCheckedOut {
			args = []string{"cat-file", "--filters", "--path=" + name, id}
		}
		return part{name: name, copyTo: func(ctx context.Context, w io.Writer) error { return c.run(ctx, w, args...) }}, found
	}, err
}
