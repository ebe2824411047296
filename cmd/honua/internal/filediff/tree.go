package filediff

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path"
	"strings"
)

// tree is the regular files of a commit.
type tree struct {
	objects *objectReader
	blobs   map[string]string // ids by path
	// folders has the paths in each folder.
	folders map[string][]string
}

func readTree(ctx context.Context, objects *objectReader, commit string) (*tree, error) {
	entries, err := objects.clone.fields(ctx, "ls-tree", "-r", "-z", commit)
	t := &tree{objects: objects, blobs: make(map[string]string, len(entries)), folders: map[string][]string{}}
	for _, entry := range entries {
		header, name, _ := strings.Cut(entry, "\t")
		if mode, id, isBlob := strings.Cut(header, " blob "); isBlob && strings.HasPrefix(mode, "100") {
			t.blobs[name] = id
			t.folders[path.Dir(name)] = append(t.folders[path.Dir(name)], name)
		}
	}
	return t, err
}

// finder finds the files. Those that are filtered pass through their filter, and with asCheckedOut all get the line
// endings and the encoding that they would have in the working tree.
func (t *tree) finder(filtered map[string]bool, asCheckedOut bool) finder {
	return func(name string) (part, bool) {
		id, found := t.blobs[name]
		return part{name: name, filtered: filtered[name], copyTo: func(ctx context.Context, w io.Writer) error {
			if filtered[name] || asCheckedOut {
				return t.objects.clone.run(ctx, nil, w, "cat-file", "--filters", "--path="+name, id)
			}
			return t.objects.copy(ctx, w, id)
		}, smudge: t.objects.clone.smudge}, found
	}
}

// smudge turns a pointer of Git LFS into its content. It works even if .gitattributes no longer names the file.
func (c clone) smudge(ctx context.Context, w io.Writer, name string, pointer []byte) error {
	return c.run(ctx, bytes.NewReader(pointer), w, "lfs", "smudge", "--", name)
}

// objectReader reads blobs through one process, which it starts at the first call. The caller closes it.
type objectReader struct {
	clone clone

	process *exec.Cmd
	in      io.WriteCloser
	out     *bufio.Reader
}

func (o *objectReader) start(ctx context.Context) error {
	process := o.clone.command(ctx, "cat-file", "--batch")
	in, err := process.StdinPipe()
	if err != nil {
		return err
	}
	out, err := process.StdoutPipe()
	if err != nil {
		return err
	}
	if err := process.Start(); err != nil {
		return err
	}
	o.process = process
	o.in = in
	o.out = bufio.NewReader(out)
	return nil
}

// copy writes the content of a blob.
func (o *objectReader) copy(ctx context.Context, w io.Writer, id string) error {
	if o.process == nil {
		if err := o.start(ctx); err != nil {
			return err
		}
	}
	err := o.request(w, id)
	if err != nil {
		o.close() // the rest of this answer must not pass for the next one
		return fmt.Errorf("git cat-file %s: %w", id, err)
	}
	return nil
}

func (o *objectReader) request(w io.Writer, id string) error {
	if _, err := fmt.Fprintln(o.in, id); err != nil {
		return err
	}
	header, err := o.out.ReadString('\n')
	if err != nil {
		return err
	}
	var size int64
	if _, err := fmt.Sscanf(header, id+" blob %d", &size); err != nil {
		return fmt.Errorf("it answers %q", strings.TrimSpace(header))
	}
	if _, err := io.CopyN(w, o.out, size); err != nil {
		return err
	}
	_, err = o.out.Discard(len("\n"))
	return err
}

func (o *objectReader) close() {
	if o.process != nil {
		_ = o.process.Process.Kill() // it only reads, and may be blocked in the middle of an answer
		_ = o.process.Wait()
		o.process = nil
	}
}
