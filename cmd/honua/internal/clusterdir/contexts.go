package clusterdir

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// addContext saves the admin's context for the directory at an absolute path. The first context becomes the current one.
func addContext(contexts connection.Store, name, path string, nodes []nodearchive.Node) error {
	added := &connection.Context{
		CA:   filepath.Join(path, nodearchive.CA),
		Cert: filepath.Join(path, "admin.pem"),
		Key:  filepath.Join(path, "admin.key"),
	}
	for _, node := range nodes {
		added.Addresses = append(added.Addresses, node.Endpoint(node.Port))
	}
	return contexts.Update(func(all *connection.Contexts) error {
		if existing := all.ByName[name]; existing != nil && existing.CA != added.CA {
			return fmt.Errorf("the context %s belongs to another cluster: name the new one with --context, "+
				"or first run: honua context remove %[1]s", name)
		}
		if len(all.ByName) == 0 {
			all.Current = name
		}
		all.ByName[name] = added
		return nil
	})
}

// updateContexts adds an endpoint to the contexts that use this directory's CA file, and drops the one that it replaces.
// Either may be empty.
func (d *Dir) updateContexts(contexts connection.Store, added, replaced string) error {
	ca, err := os.Stat(d.file(nodearchive.CA))
	if err != nil {
		return err
	}
	return contexts.Update(func(all *connection.Contexts) error {
		for _, c := range all.ByName {
			if info, err := os.Stat(c.CA); err == nil && os.SameFile(info, ca) {
				others := slices.DeleteFunc(slices.Clone(c.Addresses), func(a string) bool { return a == added || a == replaced })
				if added != "" {
					others = append(others, added)
				}
				if len(others) > 0 { // a context needs an address
					c.Addresses = others
				}
			}
		}
		return nil
	})
}
