package clusterdir

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// replacedKeys has a directory for each node, with the keys and certificates of its earlier hosts.
const replacedKeys = "replaced"

// issue writes a node's key and certificate. No key is ever destroyed, because a running machine may have it.
func (d *Dir) issue(ca *tlsfiles.Authority, node nodearchive.Node) error {
	if existing, err := d.certificate(node.Name); err == nil && !isNode(existing) {
		return fmt.Errorf("%s is not a node's certificate: choose another name for the node", d.file(node.Name+".pem"))
	}
	pair, err := d.pairFor(ca, node)
	if err != nil {
		return err
	}
	if err := d.saveReplacedKey(node.Name, pair.Key); err != nil {
		return err
	}
	return d.writePair(node.Name, pair)
}

// pairFor returns a new certificate, for the key that the node has or had on its host, or else for a new key.
func (d *Dir) pairFor(ca *tlsfiles.Authority, node nodearchive.Node) (tlsfiles.Pair, error) {
	replaced, err := d.replacedPairs(node.Name)
	if err != nil {
		return tlsfiles.Pair{}, err
	}
	var best *x509.Certificate
	var key []byte
	for _, name := range append([]string{node.Name}, replaced...) {
		pair, _ := d.readPair(name) // an incomplete pair does not parse
		parsed, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil || parsed.Leaf.VerifyHostname(node.Host) != nil {
			continue
		}
		if !ca.Issued(parsed.Leaf) { // the keys of an earlier CA may have leaked
			continue
		}
		// Every certificate is valid for loopback too, so the most specific one is the host's own.
		if best == nil || hostCount(parsed.Leaf) < hostCount(best) {
			best = parsed.Leaf
			key = pair.Key
		}
	}
	if best == nil {
		return ca.IssueServer(clusterName, []string{node.Host}, year)
	}
	certificate, err := ca.Renew(best, year)
	if err != nil {
		return tlsfiles.Pair{}, fmt.Errorf("the certificate of %s: %w", node.Name, err)
	}
	return tlsfiles.Pair{Cert: certificate, Key: key}, nil
}

// hostCount returns the number of distinct hosts in a certificate.
func hostCount(certificate *x509.Certificate) int {
	hosts := slices.Clone(certificate.DNSNames)
	for _, ip := range certificate.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	slices.Sort(hosts)
	return len(slices.Compact(hosts))
}

// replacedPairs returns the names of a node's earlier keys and certificates, for readPair.
func (d *Dir) replacedPairs(node string) (names []string, err error) {
	directory := filepath.Join(replacedKeys, node)
	entries, err := os.ReadDir(d.file(directory))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if name, isKey := strings.CutSuffix(entry.Name(), ".key"); isKey {
			names = append(names, filepath.Join(directory, name))
		}
	}
	return names, err
}

// saveReplacedKey copies a node's present key and certificate, unless the next key is the same.
func (d *Dir) saveReplacedKey(node string, next []byte) error {
	key, err := d.read(node + ".key")
	if errors.Is(err, fs.ErrNotExist) || slices.Equal(key, next) {
		return nil
	}
	if err != nil {
		return err
	}
	certificate, _ := d.read(node + ".pem") // the key is worth keeping without it
	directory := filepath.Join(replacedKeys, node)
	if err := os.MkdirAll(d.file(directory), 0o700); err != nil {
		return err
	}
	if err := durable.SyncDirectory(d.file(replacedKeys)); err != nil {
		return err
	}
	// Named by content, so that the mismatched pair of an interrupted run cannot overwrite a good one.
	sum := sha256.Sum256(slices.Concat(key, certificate))
	name := filepath.Join(directory, fmt.Sprintf("%x", sum[:8]))
	return d.writePair(name, tlsfiles.Pair{Cert: certificate, Key: key})
}
