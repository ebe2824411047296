package scaffold

import (
	"fmt"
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

// Extend adds the environments and the policy to a folder with other files, and returns the paths of the new files. It writes
// no example, and leaves alone each environment and a policy that exist.
// It fails if it would have to leave alone the settings of an environment that is to be private.
func Extend(dir string, all []File, private []string) (added []string, err error) {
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
	missing := slices.DeleteFunc(all, func(f File) bool {
		folder, name := path.Split(f.Path)
		return !slices.Contains([]string{"metadata.json", "appsettings.json", "deployment-policy.yaml"}, name) || exists(f.Path) || exists(folder+"metadata")
	})
	for _, environment := range private {
		settings := settingsPath(environment)
		if !slices.ContainsFunc(missing, func(f File) bool { return f.Path == settings }) {
			return nil, fmt.Errorf(`%s exists already: to make it private, set "Ogc": {"Access": "private"} in %s`, environment, settings)
		}
	}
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
