package clusterdir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// Spec describes a new cluster.
type Spec struct {
	// Path is the directory to create, and Name the name of its context.
	Path, Name string
	// Admin is the identity in the admin's certificate.
	Admin string
	Nodes []nodearchive.Node
	// Settings are those that all nodes share.
	Settings nodearchive.Section
	// GitFiles has the credentials for the repository, by file name.
	GitFiles map[string][]byte
}

// Validate checks the nodes, and that the directory is missing or empty.
func (s Spec) Validate() error {
	entries, err := os.ReadDir(s.Path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s already exists, and is never overwritten\n"+
			"Install it with honua cluster apply, change it with honua cluster add-node, or choose another --dir\n"+
			"To correct a setting, edit its settings.json\n"+
			"If no node is installed yet, you can also delete the directory, and start again", s.Path)
	}
	return validateNodes(s.Nodes)
}

// Create writes a cluster directory and its context. The directory appears last and at once, so an interrupted call can
// be repeated.
func Create(spec Spec, contexts connection.Store, now time.Time) error {
	if err := spec.Validate(); err != nil {
		return err
	}
	path, err := filepath.Abs(spec.Path)
	if err != nil {
		return err
	}
	parent := filepath.Dir(path)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return err
	}
	staging, err := os.MkdirTemp(parent, "."+filepath.Base(path)+".*.new")
	if err != nil {
		return err
	}
	defer os.RemoveAll(staging) //nolint:errcheck // nothing uses its keys
	d := &Dir{path: staging}
	if err := d.populate(spec, now); err != nil {
		return err
	}
	if err := os.Remove(spec.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w\nPass a --dir that does not exist yet", err)
	}
	if err := addContext(contexts, spec.Name, path, d.Nodes); err != nil {
		return err
	}
	if err := os.Rename(staging, path); err != nil {
		return fmt.Errorf("the context %s was saved, but %s was not created: %w\n%s", spec.Name, spec.Path, err, tryAgain)
	}
	if err := durable.SyncDirectory(parent); err != nil {
		return fmt.Errorf("%s was created, but may not survive a power failure: %w", spec.Path, err)
	}
	return nil
}

func (d *Dir) populate(spec Spec, now time.Time) error {
	if err := d.write(".gitignore", []byte("*\n")); err != nil {
		return err
	}
	for name, content := range spec.GitFiles {
		if err := d.write(name, content); err != nil {
			return err
		}
	}
	if err := d.write(nodearchive.GossipKey, encodeGossipKey(newGossipKey())); err != nil {
		return err
	}
	if err := d.writeJSON(nodearchive.SharedSettings, spec.Settings); err != nil {
		return err
	}
	ca, err := d.createAuthority(spec.Name, now)
	if err != nil {
		return err
	}
	admin, err := ca.IssueClient(spec.Admin, year, adminRole(clusterName))
	if err != nil {
		return err
	}
	if err := d.writePair(Admin, admin); err != nil {
		return err
	}
	for _, node := range spec.Nodes {
		if err := d.issue(ca, node); err != nil {
			return err
		}
		node.BootstrapExpect = len(spec.Nodes)
		d.Nodes = append(d.Nodes, node)
	}
	d.state.UnusedSince = now.UTC()
	if err := d.saveState(); err != nil {
		return err
	}
	return d.saveNodes()
}

func (d *Dir) createAuthority(name string, now time.Time) (*tlsfiles.Authority, error) {
	pair, err := tlsfiles.NewAuthority(tlsfiles.AuthorityName(name), now, 10*year)
	if err != nil {
		return nil, err
	}
	if err := d.writePair("ca", pair); err != nil {
		return nil, err
	}
	return tlsfiles.OpenAuthority(pair, now)
}
