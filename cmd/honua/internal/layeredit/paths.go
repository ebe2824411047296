package layeredit

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
)

// match returns the path of an argument from the root of the configuration, and its files. The argument begins at the current
// folder, as the shell completes it, or else at that root.
func (e *Editor) match(ctx context.Context, argument string) (string, []model.DataFile, error) {
	var candidates []string
	folder, rest := filepath.Split(argument)
	if star := strings.IndexByte(folder, '*'); star >= 0 {
		folder, _ = filepath.Split(folder[:star])
		rest = argument[len(folder):]
	}
	if real, err := realPath(folder); err == nil {
		if inside, err := filepath.Rel(e.dir, filepath.Join(real, rest)); err == nil && filepath.IsLocal(inside) {
			candidates = append(candidates, inside)
		}
	}
	info, err := os.Stat(argument)
	switch {
	case err != nil && filepath.IsLocal(strings.TrimPrefix(argument, "/")):
		candidates = append(candidates, argument)
	case len(candidates) == 0:
		return "", nil, fmt.Errorf("it is outside the configuration; copy it into %s", e.dir)
	case err == nil && info.IsDir():
		return "", nil, fmt.Errorf("it is a folder; name its files, or make one layer of them with a pattern in quotes, like '%s'", path.Join(argument, "**/*.geojson"))
	}
	for _, candidate := range candidates { // Git for macOS commits the composed form of a name
		candidates = append(candidates, norm.NFC.String(candidate))
	}
	var failure error
	for _, candidate := range slices.Compact(candidates) {
		written := path.Join("/", filepath.ToSlash(candidate))
		if parts := strings.Split(written, "/"); len(parts) > 3 && parts[1] == "environments" && parts[2] != e.only && e.metadataFile(parts[2]) != "" {
			return "", nil, fmt.Errorf("only %s can read the files in its folder; add the layer with -e %s, or move them", parts[2], parts[2])
		}
		files, err := e.tree.Match(ctx, e.environments[0], written)
		if err == nil {
			return written, files, nil
		}
		failure = cmp.Or(failure, err)
	}
	return "", nil, failure
}

// firstIgnored returns the first of the files that `git add` would leave out, or "". Many repositories ignore *.zip or data/.
func (e *Editor) firstIgnored(ctx context.Context, files []model.DataFile) string {
	var paths bytes.Buffer
	for _, file := range files {
		paths.WriteString("./" + file.Path + "\x00")
	}
	git := exec.CommandContext(ctx, "git", "-c", "core.fsmonitor=", "check-ignore", "--stdin", "-z")
	git.Dir = e.dir
	git.Stdin = &paths
	out, _ := git.Output() // it fails if none is ignored; and without Git, nobody commits from here
	first, _, _ := strings.Cut(string(out), "\x00")
	return strings.TrimPrefix(first, "./")
}

// identify returns the type of data source for a file.
func (e *Editor) identify(named model.DataFile) (string, error) {
	file, err := os.Open(e.tree.Locate(named))
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }() // only read from
	sourceType, advice := reader.Identify(reader.File{ReaderAt: file, Size: named.Size, Path: named.Path})
	if sourceType == "" {
		return "", &dataset.FileError{Path: named.Path, Reason: cmp.Or(advice, "its format is not recognized; if it is GeoJSON, JSON or CSV, say so with --type")}
	}
	return sourceType, nil
}

// nameOf returns what a path is called: the last of its parts that says more than * and an ending.
func nameOf(written string) string {
	for _, part := range slices.Backward(strings.Split(strings.TrimSuffix(written, path.Ext(written)), "/")) {
		if name := strings.Trim(strings.ReplaceAll(part, "*", ""), "-_. "); name != "" {
			return name
		}
	}
	return ""
}

// idOf makes an id of a name, such as strassen-munchen of "Straßen München". It is empty for a name in another script.
func idOf(name string) string {
	name = strings.NewReplacer("ß", "ss", "ø", "o", "æ", "ae", "œ", "oe", "ł", "l").Replace(strings.ToLower(name))
	plain := strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r >= 'a' && r <= 'z', r >= '0' && r <= '9', r == '_':
			return r
		}
		return ' '
	}, norm.NFD.String(name))
	return strings.Join(strings.Fields(plain), "-")
}

func titleOf(name string) string {
	title := []rune(strings.Join(strings.Fields(strings.NewReplacer("_", " ", "-", " ").Replace(name)), " "))
	if len(title) == 0 {
		return name
	}
	title[0] = unicode.ToTitle(title[0])
	return string(title)
}
