package filediff

import (
	"context"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/gitsync"
)

// clone is a folder of a Git repository, usually its root. It is read with the user's git, which knows their ignore rules
// and filters.
type clone string

func (c clone) command(ctx context.Context, args ...string) *exec.Cmd {
	options := []string{"-C", string(c), "--no-optional-locks", "--no-replace-objects", "-c", "core.fsmonitor=", "-c", "diff.relative=false"}
	return exec.CommandContext(ctx, "git", append(options, args...)...)
}

// run runs a command. stdin may be nil.
func (c clone) run(ctx context.Context, stdin io.Reader, stdout io.Writer, args ...string) error {
	command := c.command(ctx, args...)
	var stderr strings.Builder
	command.Stdin = stdin
	command.Stdout = stdout
	command.Stderr = &stderr
	if err := command.Run(); err != nil {
		return fmt.Errorf("git %s: %w: %s", args[0], err, terminal.Sanitize(strings.TrimSpace(stderr.String())))
	}
	return nil
}

// line returns the output of a command that prints one line.
func (c clone) line(ctx context.Context, args ...string) (string, error) {
	var out strings.Builder
	err := c.run(ctx, nil, &out, args...)
	return strings.TrimSpace(out.String()), err
}

// fields returns the output of a command with the option -z.
func (c clone) fields(ctx context.Context, args ...string) ([]string, error) {
	var out strings.Builder
	err := c.run(ctx, nil, &out, args...)
	return strings.FieldsFunc(out.String(), func(r rune) bool { return r == 0 }), err
}

// workingTree stands for the files on disk where a commit is expected.
const workingTree = ""

// emptyTree is the tree without files, which every repository knows.
const emptyTree = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"

// rename has the old and the new name of a changed file. They are equal unless it was renamed.
type rename struct{ from, to string }

// changeList is what differs between two revisions.
type changeList struct {
	files []rename
	// repositories are the submodules among the files, and untracked repositories.
	repositories map[string]bool
}

// changes lists the files that differ between two commits. In the working tree, these include untracked ones.
func (c clone) changes(ctx context.Context, from, to string) (changeList, error) {
	const submoduleMode = "160000 "
	list := changeList{repositories: map[string]bool{}}
	args := []string{"diff", "--raw", "-z", "--find-renames", "--ignore-submodules=none", from}
	if to != workingTree {
		args = append(args, to)
	}
	fields, err := c.fields(ctx, append(args, "--")...)
	if err != nil {
		return list, err
	}
	for len(fields) >= 2 {
		header := fields[0] // such as ":100644 100644 1a2b3c4 5d6e7f8 R100"
		last := 1
		if strings.Contains(header, " R") && len(fields) > 2 {
			last = 2
		}
		list.files = append(list.files, rename{fields[1], fields[last]})
		if strings.Contains(header[:min(len(header), len(":100644 100644 "))], submoduleMode) {
			list.repositories[fields[last]] = true
		}
		fields = fields[last+1:]
	}
	if to != workingTree {
		return list, nil
	}
	untracked, err := c.fields(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	for _, entry := range untracked {
		name, isRepository := strings.CutSuffix(entry, "/")
		list.files = append(list.files, rename{name, name})
		list.repositories[name] = isRepository
	}
	return list, err
}

// filtered returns those of the files for which .gitattributes names a filter, such as Git LFS.
func (c clone) filtered(ctx context.Context, names []string) (map[string]bool, error) {
	var out strings.Builder
	err := c.run(ctx, strings.NewReader(strings.Join(names, "\x00")), &out, "check-attr", "-z", "--stdin", "filter")
	filtered := map[string]bool{}
	for fields := strings.Split(out.String(), "\x00"); len(fields) >= 3; fields = fields[3:] {
		name := fields[0]
		value := fields[2]
		filtered[name] = value != "unspecified" && value != "unset"
	}
	return filtered, err
}

// Range is two revisions to compare.
type Range struct {
	From, To string
	// Warning says that To lacks commits of From, or is empty.
	Warning string
}

// ResolveRange interprets --from and --to for the repository around a folder. As in `git diff`, from may be "A..B", or
// "A...B" for the merge base of A and B. Without B, to counts.
func ResolveRange(ctx context.Context, dir, from, to string) (Range, error) {
	start, end, _ := strings.Cut(from, "..")
	end, fromMergeBase := strings.CutPrefix(end, ".")
	switch {
	case start == "":
		return Range{}, fmt.Errorf("--from %s names no revision before the dots", from)
	case end == "":
		end = to
	case to != "HEAD" && to != end:
		return Range{}, fmt.Errorf("--from %s names both revisions: leave out --to", from)
	}
	r := Range{From: start, To: end}
	first, err := gitsync.ResolveRevision(ctx, dir, start)
	if err != nil {
		return r, err
	}
	last, err := gitsync.ResolveRevision(ctx, dir, end)
	if err != nil {
		return r, err
	}
	if fromMergeBase {
		r.From, err = clone(dir).line(ctx, "merge-base", first, last)
		if err != nil {
			return r, fmt.Errorf("%s and %s have no common commit here; in a shallow clone, run `git fetch --unshallow`", start, end)
		}
		return r, nil
	}
	count, _ := clone(dir).line(ctx, "rev-list", "--count", last+".."+first) // plans also work without git
	if behind, _ := strconv.Atoi(count); behind > 0 {
		r.Warning = fmt.Sprintf("%s is %s behind %s, whose newer changes appear reversed. To see only those of %[1]s, use --from %[3]s...",
			end, english.Plural(behind, "commit", "commits"), start)
	}
	return r, nil
}
