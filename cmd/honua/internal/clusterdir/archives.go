package clusterdir

import (
	"errors"
	"io/fs"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// Sync makes the archives and the contexts follow nodes.json, and retires the files of the nodes that it has lost.
func (d *Dir) Sync(contexts connection.Store) error {
	written, err := d.writtenArchives()
	if err != nil {
		return err
	}
	for _, node := range d.Nodes {
		replaced := ""
		if archive := written[node.Name]; archive != nil {
			replaced = archive.Node.Endpoint(archive.Node.Port)
		}
		if added := node.Endpoint(node.Port); added != replaced {
			if err := d.updateContexts(contexts, added, replaced); err != nil {
				return err
			}
		}
	}
	for name, archive := range written {
		if !d.HasNode(name) {
			if err := d.retire(archive.Node, contexts); err != nil {
				return err
			}
		}
	}
	return d.writeArchives()
}

// retire removes the traces of a node. Its archive goes last, so that an interrupted call is repeated.
func (d *Dir) retire(node nodearchive.Node, contexts connection.Store) error {
	endpoint := node.Endpoint(node.Port)
	reused := slices.ContainsFunc(d.Nodes, func(other nodearchive.Node) bool { return other.Endpoint(other.Port) == endpoint })
	if !reused {
		if err := d.updateContexts(contexts, "", endpoint); err != nil {
			return err
		}
	}
	if err := d.saveReplacedKey(node.Name, nil); err != nil {
		return err
	}
	delete(d.state.Nodes, node.Name)
	if err := d.saveState(); err != nil {
		return err
	}
	for _, path := range []string{d.file(node.Name + ".key"), d.file(node.Name + ".pem"), ArchivePath(d.path, node.Name)} {
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// writtenArchives returns the full install archives in the directory, by node.
func (d *Dir) writtenArchives() (map[string]*nodearchive.Archive, error) {
	entries, err := os.ReadDir(d.path)
	archives := map[string]*nodearchive.Archive{}
	for _, entry := range entries {
		if name, isArchive := strings.CutSuffix(entry.Name(), ".tar.gz"); isArchive {
			if archive := d.writtenArchive(name); archive != nil {
				archives[name] = archive
			}
		}
	}
	return archives, err
}

// writtenArchive returns the full install archive of a node, or nil if its file is missing or something else.
func (d *Dir) writtenArchive(name string) *nodearchive.Archive {
	archive, err := nodearchive.Read(ArchivePath(d.path, name))
	if err != nil || archive.CertificatesOnly() || archive.Node.Name != name {
		return nil
	}
	return archive
}

// writeArchives rewrites the install archives that have changed.
func (d *Dir) writeArchives() error {
	for _, node := range d.Nodes {
		archive, err := d.Archive(node)
		if err != nil {
			return err
		}
		if _, err := archive.Settings(nodearchive.Layout{}); err != nil {
			return err
		}
		written := d.writtenArchive(node.Name)
		if archive.Files[nodearchive.Key] == nil || reflect.DeepEqual(archive, written) {
			continue
		}
		if written != nil { // somebody may have installed it
			if err := d.RecordSent(written); err != nil {
				return err
			}
		}
		if err := archive.Write(ArchivePath(d.path, node.Name)); err != nil {
			return err
		}
	}
	return nil
}

// IgnoredKeys returns a warning for each key of settings.json that has no effect on some node.
func (d *Dir) IgnoredKeys() (warnings []string, err error) {
	for _, node := range d.Nodes {
		archive, err := d.Archive(node)
		if err != nil {
			return nil, err
		}
		settings, err := archive.Settings(nodearchive.Layout{})
		if err != nil {
			return nil, err
		}
		ignored, err := archive.IgnoredKeys(settings, nil)
		if err != nil {
			return nil, err
		}
		warnings = append(warnings, ignored...)
	}
	slices.Sort(warnings)
	return slices.Compact(warnings), nil
}

// Archive returns a node's archive as the directory's files are now. It lacks the certificate and the key of a node that
// was added to nodes.json by hand, until RenewCertificate has issued them.
func (d *Dir) Archive(node nodearchive.Node) (*nodearchive.Archive, error) {
	files := map[string][]byte{}
	pair, err := d.readPair(node.Name)
	if err == nil {
		files[nodearchive.Certificate] = pair.Cert
		files[nodearchive.Key] = pair.Key
	} else if !errors.Is(err, fs.ErrNotExist) || pair.Cert != nil || pair.Key != nil {
		return nil, err
	}
	for _, name := range []string{nodearchive.CA, nodearchive.GossipKey, nodearchive.SharedSettings} {
		files[name], err = d.read(name)
		if err != nil {
			return nil, err
		}
	}
	for _, name := range nodearchive.GitFiles() {
		content, err := d.read(name)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, err
		}
		files[name] = content
	}
	if err := d.readExtraFiles(files); err != nil {
		return nil, err
	}
	// The list includes the node itself. With an empty one, a single node would create a cluster on every empty disk.
	var join []string
	for _, peer := range d.Nodes {
		if !peer.Replica {
			join = append(join, peer.Endpoint(peer.Ports().Gossip))
		}
	}
	return &nodearchive.Archive{Node: node, Join: join, Files: files}, nil
}

// writeCertificateArchive writes the archive of a node that was installed by other means.
func (d *Dir) writeCertificateArchive(name string, certificate []byte) error {
	ca, err := d.read(nodearchive.CA)
	if err != nil {
		return err
	}
	archive := nodearchive.Archive{
		Node:  nodearchive.Node{Name: name},
		Files: map[string][]byte{nodearchive.CA: ca, nodearchive.Certificate: certificate},
	}
	return archive.Write(ArchivePath(d.path, name))
}
