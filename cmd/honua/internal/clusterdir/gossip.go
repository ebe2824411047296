package clusterdir

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func newGossipKey() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	return key
}

func encodeGossipKey(key []byte) []byte { return []byte(base64.StdEncoding.EncodeToString(key) + "\n") }

func savedKeyFile(fingerprint string) string { return "gossip.key." + fingerprint }

// CheckTarget fails unless a client trusts this directory's CA. It keeps the key of one cluster out of the directory of
// another.
func (d *Dir) CheckTarget(client *tls.Config) error {
	ca, err := d.certificate("ca")
	if err != nil {
		return err
	}
	if client != nil && client.RootCAs != nil {
		if _, err := ca.Verify(x509.VerifyOptions{Roots: client.RootCAs}); err == nil {
			return nil
		}
	}
	return fmt.Errorf("%s belongs to another cluster than the one that this command would change: select its cluster with --context", d.path)
}

// SaveGossipKey saves a key that is not in use yet, because nodes only ever reveal its fingerprint.
func (d *Dir) SaveGossipKey(key []byte) error {
	return d.write(savedKeyFile(cluster.KeyFingerprint(key)), encodeGossipKey(key))
}

// GossipKey returns the current or saved key with a fingerprint.
func (d *Dir) GossipKey(fingerprint string) ([]byte, error) {
	for _, name := range []string{nodearchive.GossipKey, savedKeyFile(fingerprint)} {
		if key, err := d.readGossipKey(name); err == nil && cluster.KeyFingerprint(key) == fingerprint {
			return key, nil
		}
	}
	return nil, fmt.Errorf("%s does not have the key %s: pass the key itself, "+
		"or create a new one with: honua cluster gossip-key install --dir %[1]s", d.path, fingerprint)
}

// GossipKeyFingerprint identifies the key that new nodes start with.
func (d *Dir) GossipKeyFingerprint() (string, error) {
	key, err := d.readGossipKey(nodearchive.GossipKey)
	if err != nil {
		return "", fmt.Errorf("%s: %w", d.file(nodearchive.GossipKey), err)
	}
	return cluster.KeyFingerprint(key), nil
}

func (d *Dir) readGossipKey(name string) ([]byte, error) {
	content, err := d.read(name)
	if err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(string(content))
}

// UseGossipKey makes a key the one that new nodes start with.
func (d *Dir) UseGossipKey(key []byte) error {
	if err := d.write(nodearchive.GossipKey, encodeGossipKey(key)); err != nil {
		return err
	}
	return d.writeArchives()
}
