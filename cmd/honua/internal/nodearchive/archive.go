// Package nodearchive defines the install archive of a node: a .tar.gz that package clusterdir writes on a workstation,
// and package installer reads on the node's machine.
package nodearchive

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// The files of an archive. Those that all nodes share have the same names in the cluster directory.
const (
	CA             = "ca.pem"
	Certificate    = "node.pem"
	Key            = "node.key"
	GossipKey      = "gossip.key"
	SharedSettings = "settings.json"
	DeployKey      = "deploy.key"
	KnownHosts     = "known_hosts"
	GitPassword    = "git-password"
	GitCA          = "git-ca.pem"

	manifestFile = "node.json"
)

// GitFiles returns the optional files, which give access to the repository.
func GitFiles() []string { return []string{DeployKey, KnownHosts, GitPassword, GitCA} }

const (
	version = 1
	// maxBytes limits the unpacked size.
	maxBytes = 8 << 20
	// MaxExtraBytes limits the total size of the extra files, and leaves room for the others.
	MaxExtraBytes = maxBytes / 2
)

// Archive has everything that one node needs, or only its certificate and the CA's.
type Archive struct {
	// Node has only a name if the archive has only certificates.
	Node Node `json:"node"`
	// Join has the gossip host:port of each voter.
	Join  []string          `json:"join,omitempty"`
	Files map[string][]byte `json:"-"`
}

type manifest struct {
	Version int `json:"version"`
	Archive
}

// CertificatesOnly reports whether the archive can only renew an installed node.
func (a *Archive) CertificatesOnly() bool { return a.Node.Host == "" }

// Certificates returns an archive that only renews the node's certificate.
func (a *Archive) Certificates() *Archive {
	return &Archive{Node: Node{Name: a.Node.Name}, Files: map[string][]byte{CA: a.Files[CA], Certificate: a.Files[Certificate]}}
}

// Write replaces the file at path atomically, with mode 0600.
func (a *Archive) Write(path string) error {
	return durable.Write(path, func(file durable.File) error { return a.Encode(file) })
}

// Encode writes the archive to a stream.
func (a *Archive) Encode(w io.Writer) error {
	encoded, err := json.MarshalIndent(manifest{Version: version, Archive: *a}, "", "  ")
	if err != nil {
		return err
	}
	files := maps.Clone(a.Files)
	files[manifestFile] = encoded
	return pack(w, files)
}

func pack(w io.Writer, files map[string][]byte) error {
	compressor := gzip.NewWriter(w)
	writer := tar.NewWriter(compressor)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := writer.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: int64(len(files[name]))}); err != nil {
			return err
		}
		if _, err := writer.Write(files[name]); err != nil {
			return err
		}
	}
	return errors.Join(writer.Close(), compressor.Close())
}

// Read reads an archive into memory, and verifies its checksum.
func Read(path string) (*Archive, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	archive, err := Decode(file)
	if err != nil {
		return nil, fmt.Errorf("%s is damaged, or not an install archive: %w\n"+
			"Copy it again from the cluster directory, together with the honua binary", path, err)
	}
	return archive, nil
}

// Decode reads an archive from a stream.
func Decode(r io.Reader) (*Archive, error) {
	files, err := unpack(r)
	if err != nil {
		return nil, err
	}
	var m manifest
	if err := json.Unmarshal(files[manifestFile], &m); err != nil {
		return nil, fmt.Errorf("%s: %w", manifestFile, err)
	}
	if m.Version != version {
		return nil, fmt.Errorf("it has version %d, and this binary reads version %d", m.Version, version)
	}
	required := []string{CA, Certificate}
	if !m.CertificatesOnly() {
		required = append(required, Key, GossipKey, SharedSettings)
		if len(m.Join) == 0 { // such a node would create a cluster of its own
			return nil, errors.New("it names no nodes to join")
		}
	}
	for _, name := range required {
		if len(files[name]) == 0 {
			return nil, fmt.Errorf("%s is missing", name)
		}
	}
	delete(files, manifestFile)
	m.Files = files
	return &m.Archive, nil
}

func unpack(r io.Reader) (map[string][]byte, error) {
	decompressor, err := gzip.NewReader(r)
	if err != nil {
		return nil, err
	}
	// gzip verifies its checksum at the end of the stream, which tar does not reach.
	content, err := io.ReadAll(io.LimitReader(decompressor, maxBytes+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxBytes {
		return nil, fmt.Errorf("it is larger than %d MiB", maxBytes>>20)
	}
	known := append(GitFiles(), manifestFile, CA, Certificate, Key, GossipKey, SharedSettings)
	files := map[string][]byte{}
	reader := tar.NewReader(bytes.NewReader(content))
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil {
			return nil, err
		}
		expected := slices.Contains(known, header.Name) || IsExtra(header.Name)
		if !expected || header.Size > maxBytes {
			return nil, fmt.Errorf("unexpected file %q", header.Name)
		}
		files[header.Name], err = io.ReadAll(reader)
		if err != nil {
			return nil, err
		}
	}
}
