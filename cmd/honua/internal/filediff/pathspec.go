package filediff

import (
	"context"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// limitTo selects the files that the arguments match on either side. They are Git's pathspecs, and begin at the current
// folder, which is directory from the root. One that matches nothing is an error, so that a typo cannot pass a check.
func (r *revisions) limitTo(ctx context.Context, directory string, arguments []string) error {
	names := make([]string, len(arguments))
	specs := make([][]string, len(arguments))
	for i, argument := range arguments {
		var err error
		names[i], specs[i], err = r.pathspecs(directory, argument)
		if err != nil {
			return err
		}
	}
	all, err := r.matches(ctx, slices.Concat(specs...))
	if err != nil {
		return err
	}
	r.selected = map[string]bool{}
	r.named = map[string]bool{}
	for name := range all {
		r.selected[mainOf(name, r.old, r.next)] = true
	}
	for i, argument := range arguments {
		if all[names[i]] {
			r.named[mainOf(names[i], r.old, r.next)] = true
			continue
		}
		found, err := r.matches(ctx, specs[i])
		if err != nil {
			return err
		}
		if len(found) == 0 {
			return fmt.Errorf("there is no file or folder %q in either version; to compare with a revision, use --from", argument)
		}
	}
	if len(all) == 0 {
		return fmt.Errorf("the paths %q exclude each other's files", arguments)
	}
	return nil
}

// pathspecs returns the path of an argument from the root, and what Git has to match for it.
func (r *revisions) pathspecs(directory, argument string) (name string, specs []string, err error) {
	if strings.HasPrefix(argument, ":") { // such as :!drafts
		return "", []string{argument}, nil
	}
	name = path.Join(directory, filepath.ToSlash(argument))
	if filepath.IsAbs(argument) {
		name = r.fromRoot(argument)
	}
	// Git follows no links, and would find no file below one.
	absolute, _ := filepath.Abs(argument)
	resolved, linkErr := filepath.EvalSymlinks(absolute)
	if linkErr == nil {
		name = r.fromRoot(resolved)
	}
	switch {
	case !filepath.IsLocal(name):
		return "", nil, fmt.Errorf("%q is outside the repository; to compare two files, run `honua diff OLD NEW`", argument)
	case name == ".":
		return name, []string{":/"}, nil
	case linkErr == nil:
		return name, []string{":(top,literal)" + name}, nil
	case strings.Contains(name, "**"): // only with glob can it stand for no folder at all
		return name, []string{":(top)" + name, ":(top,glob)" + name}, nil
	}
	return name, []string{":(top)" + name}, nil
}

func (r *revisions) fromRoot(absolute string) string {
	relative, _ := filepath.Rel(string(r.clone), absolute) // empty on another drive
	return filepath.ToSlash(relative)
}

// matches returns the files of both sides that some pathspecs match, changed or not.
func (r *revisions) matches(ctx context.Context, specs []string) (map[string]bool, error) {
	found := map[string]bool{}
	for _, commit := range []string{r.from, r.to} {
		args := []string{"diff", "--name-only", "-z", "--no-renames", "--ignore-submodules=none", emptyTree, commit, "--"}
		if commit == workingTree {
			args = []string{"ls-files", "-z", "--full-name", "--cached", "--others", "--exclude-standard", "--"}
		}
		names, err := clone(".").fields(ctx, append(args, specs...)...)
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			found[strings.TrimSuffix(name, "/")] = true
		}
	}
	return found, nil
}
