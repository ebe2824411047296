package scaffold

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// emptyMetadata serves the layers that `honua layer add` writes.
const emptyMetadata = `{
  "include": ["layers/*.yaml"],
  "services": []
}
`

// exampleFiles are the names of the files that only a new repository gets. Any repository gets all others.
var exampleFiles = []string{"README.md", ".gitignore", "datasources.json", CitiesFile}

// Extend adds the configuration to a folder with other files, and returns the paths of the new files. It writes no example,
// and changes no file or environment that exists. It therefore adds shared settings only if there is no environment yet.
func Extend(dir string, all []File) (added []string, err error) {
	root, err := os.OpenRoot(dir) // links in somebody's repository must not lead the files elsewhere
	if err != nil {
		return nil, err
	}
	defer root.Close()
	exists := func(name string) bool {
		return slices.ContainsFunc([]string{".json", ".yaml", ".yml"}, func(ending string) bool {
			_, err := root.Lstat(strings.TrimSuffix(name, path.Ext(name)) + ending)
			return err == nil
		})
	}
	environments, _ := fs.Glob(root.FS(), "environments/*/metadata.*") // the pattern is well-formed
	missing := slices.DeleteFunc(all, func(f File) bool {
		folder, name := path.Split(f.Path)
		changesEnvironment := exists(folder+"metadata") || (f.Path == SharedSettingsPath && len(environments) > 0)
		return slices.Contains(exampleFiles, name) || exists(f.Path) || changesEnvironment
	})
	if len(missing) == 0 {
		return nil, fmt.Errorf("%s is not empty: name a new folder, or publish a file in the configuration that it has with `honua layer add FILE`", dir)
	}
	for _, file := range missing {
		if path.Base(file.Path) == "metadata.json" {
			file.Content = []byte(emptyMetadata)
		}
		if err := root.MkdirAll(path.Dir(file.Path), 0o755); err != nil {
			return added, err
		}
		if err := root.WriteFile(file.Path, file.Content, 0o644); err != nil {
			return added, err
		}
		added = append(added, file.Path)
	}
	return added, nil
}
