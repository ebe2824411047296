package clusterdir

import (
	"errors"
	"io/fs"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

// writeArchives rewrites the install archives of all nodes.
func (d *Dir) writeArchives() error {
	for _, node := range d.Nodes {
		archive, err := d.archive(node)
		if err != nil {
			return err
		}
		if _, err := archive.Settings(nodearchive.Layout{}); err != nil {
			return err
		}
		if err := archive.Write(ArchivePath(d.path, node.Name)); err != nil {
			return err
		}
	}
	return nil
}

func (d *Dir) archive(node nodearchive.Node) (*nodearchive.Archive, error) {
	pair, err := d.readPair(node.Name)
	if err != nil {
		return nil, err
	}
	files := map[string][]byte{nodearchive.Certificate: pair.Cert, nodearchive.Key: pair.Key}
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
