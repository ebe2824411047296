// Package clusterdir manages a cluster directory on an operator's workstation: the CA, the keys, the shared settings
// and the list of nodes. The install archives are derived from these files, so an interrupted change can be repeated.
//
// A directory that `honua tls ca` created has only certificates and keys, which can be renewed too.
package clusterdir

import (
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gofrs/flock"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	nodesFile = "nodes.json"
	// clusterName is the default of Cluster.Name, so that `honua tls client` needs no --cluster.
	clusterName = "honua"
	year        = 365 * 24 * time.Hour
)

// Dir is an open cluster directory.
type Dir struct {
	// Nodes is empty if the directory has only certificates.
	Nodes []nodearchive.Node

	path  string
	lock  *flock.Flock
	state state
}

// Open locks a directory against other commands. The caller calls Close.
func Open(path string) (*Dir, error) {
	d := &Dir{path: path}
	if _, err := os.Stat(d.file(nodearchive.CA)); err != nil {
		return nil, fmt.Errorf("%w\nPass the directory that honua cluster init or honua tls ca created as --dir", err)
	}
	d.lock = flock.New(d.file(".lock"))
	if err := d.lock.Lock(); err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	if err := errors.Join(d.loadNodes(), d.loadState()); err != nil {
		d.Close()
		return nil, err
	}
	if err := d.resumeRotation(time.Now()); err != nil {
		d.Close()
		return nil, fmt.Errorf("the move of %s to a new CA: %w", path, err)
	}
	return d, nil
}

// tryAgain ends the error of a change that is half done, and that a repetition completes.
const tryAgain = "Fix the cause, and run the same command again"

// Path returns the path with which the directory was opened.
func (d *Dir) Path() string { return d.path }

// Close releases the lock.
func (d *Dir) Close() { _ = d.lock.Unlock() }

// ArchivePath returns the path of a node's install archive.
func ArchivePath(dir, node string) string { return filepath.Join(dir, node+".tar.gz") }

func (d *Dir) file(name string) string { return filepath.Join(d.path, name) }

func (d *Dir) read(name string) ([]byte, error) { return os.ReadFile(d.file(name)) }

func (d *Dir) write(name string, content []byte) error {
	return durable.WriteFile(d.file(name), content)
}

// writeCertificate writes a public file, as `honua tls server` does: a node must be able to read a copy that root made.
func (d *Dir) writeCertificate(name string, certificate []byte) error {
	if err := d.write(name+".pem", certificate); err != nil {
		return err
	}
	return os.Chmod(d.file(name+".pem"), 0o644)
}

func (d *Dir) writeJSON(name string, value any) error {
	content, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return d.write(name, append(content, '\n'))
}

func (d *Dir) readPair(name string) (tlsfiles.Pair, error) {
	cert, certErr := d.read(name + ".pem")
	key, keyErr := d.read(name + ".key")
	return tlsfiles.Pair{Cert: cert, Key: key}, errors.Join(certErr, keyErr)
}

func (d *Dir) writePair(name string, pair tlsfiles.Pair) error {
	if err := d.write(name+".key", pair.Key); err != nil {
		return err
	}
	return d.writeCertificate(name, pair.Cert)
}

func (d *Dir) certificate(name string) (*x509.Certificate, error) {
	content, err := d.read(name + ".pem")
	if err != nil {
		return nil, err
	}
	return tlsfiles.Pair{Cert: content}.Leaf()
}

func (d *Dir) authority(now time.Time) (*tlsfiles.Authority, error) {
	pair, err := d.readPair("ca")
	if err != nil {
		return nil, err
	}
	return tlsfiles.OpenAuthority(pair, now)
}
