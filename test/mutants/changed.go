package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// lines are the lines that a change touches, by file.
type lines map[string]map[int]bool

// changedSince returns the lines that were added or changed since a commit, in the work tree.
func changedSince(ctx context.Context, base string) (lines, error) {
	c := exec.CommandContext(ctx, "git", "diff", "--unified=0", "--no-ext-diff", "--no-prefix", base, "--", "*.go")
	out, err := c.Output()
	if err != nil {
		return nil, explained(err)
	}
	return parseDiff(string(out)), nil
}

func parseDiff(diff string) lines {
	touched := lines{}
	file := ""
	for line := range strings.Lines(diff) {
		if name, ok := strings.CutPrefix(line, "+++ "); ok {
			file = strings.TrimSpace(name)
			touched[file] = map[int]bool{}
			continue
		}
		if !strings.HasPrefix(line, "@@ ") {
			continue
		}
		_, added, _ := strings.Cut(line, " +")
		var from, count int
		if n, _ := fmt.Sscanf(added, "%d,%d", &from, &count); n < 2 {
			count = 1
		}
		for i := range count {
			touched[file][from+i] = true
		}
	}
	return touched
}

// in returns the checks in the touched lines.
func (l lines) in(checks []check) []check {
	var found []check
	for _, c := range checks {
		if l[c.file][c.line] {
			found = append(found, c)
		}
	}
	return found
}

// packages returns the folders of the changed files that are not tests.
func (l lines) packages() []string {
	known := map[string]bool{}
	var found []string
	for file := range l {
		folder := "."
		if i := strings.LastIndex(file, "/"); i >= 0 {
			folder = "./" + file[:i]
		}
		if strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") && !known[folder] {
			known[folder] = true
			found = append(found, folder)
		}
	}
	return found
}

// modulePackages is like packages, without the folders that go list would refuse: those of nested modules, and those
// whose files all have build tags.
func (l lines) modulePackages(ctx context.Context) (found []string, err error) {
	all, err := listPackages(ctx, []string{"./..."})
	changed := l.packages()
	for _, p := range all {
		if folder := strings.TrimSuffix("./"+p.relative(""), "/."); slices.Contains(changed, folder) {
			found = append(found, folder)
		}
	}
	return found, err
}
