package installer

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// stagingFolder, below /etc/honua, shows that directory as it will be after the change.
const stagingFolder = ".staged"

// view is a settings file with the variables that go with it.
type view struct {
	settings string
	environ  []string
}

// stage fills stagingFolder with the files that change, and with links to all others. The paths in the settings and the
// variables lead there, so a check sees what the node will see.
func (in *installer) stage() (view, error) {
	etc := in.layout.Etc("") + "/"
	staging := in.layout.Etc(stagingFolder) + "/"
	if err := os.RemoveAll(staging); err != nil {
		return view{}, err
	}
	settings, err := in.nextContent(in.layout.Settings())
	if err != nil {
		return view{}, err
	}
	settings = []byte(movePaths(string(settings), asJSON(etc), asJSON(staging)))
	files := append(slices.Clone(in.change), file{Path: in.layout.Settings(), Content: settings, Access: groupFile})
	var names []string
	for _, f := range files {
		name, inEtc := strings.CutPrefix(f.Path, etc)
		if !inEtc {
			continue
		}
		names = append(names, name)
		f.Path = staging + name
		if err := in.ensureDirectory(filepath.Dir(f.Path)); err != nil {
			return view{}, err
		}
		if err := in.write(f); err != nil {
			return view{}, err
		}
	}
	staged := view{settings: staging + filepath.Base(in.layout.Settings())}
	for _, variable := range in.environ {
		staged.environ = append(staged.environ, movePaths(variable, etc, staging))
	}
	return staged, linkOthers(etc, staging, append(names, stagingFolder))
}

// linkOthers adds to each directory of staging a link to whatever else it has in etc, apart from the changed names.
func linkOthers(etc, staging string, changed []string) error {
	var directories []string
	err := fs.WalkDir(os.DirFS(staging), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			directories = append(directories, name)
		}
		return err
	})
	if err != nil {
		return err
	}
	for _, directory := range directories {
		entries, err := os.ReadDir(etc + directory)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, entry := range entries {
			name := filepath.Join(directory, entry.Name())
			if slices.Contains(changed, name) || slices.Contains(directories, name) {
				continue
			}
			if err := os.Symlink(etc+name, staging+name); err != nil {
				return err
			}
		}
	}
	return nil
}

// movePaths replaces the directory at the start of each path in a text.
func movePaths(text, from, to string) string {
	paths := regexp.MustCompile(`(^|[^\w./-])` + regexp.QuoteMeta(from))
	return paths.ReplaceAllStringFunc(text, func(match string) string { return strings.TrimSuffix(match, from) + to })
}

// asJSON returns a text as it is spelled inside a JSON string.
func asJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string cannot fail
	return string(bytes.Trim(quoted, `"`))
}

// unstage gives the staged files in a message their real paths.
func unstage(message string) string { return strings.ReplaceAll(message, "/"+stagingFolder+"/", "/") }
