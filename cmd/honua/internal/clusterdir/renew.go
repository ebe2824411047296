package clusterdir

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// Renewal describes a renewed certificate.
type Renewal struct {
	Name     string    `json:"name"`
	CertFile string    `json:"certFile"`
	NotAfter time.Time `json:"notAfter"`
	// Archive is empty for a user.
	Archive string `json:"archive,omitempty"`
}

// Renew reissues the certificates of nodes and users for the same keys and names, and rewrites the archives. skipped
// explains each other certificate in the directory.
func (d *Dir) Renew(now time.Time, valid time.Duration) (renewed []Renewal, skipped []string, err error) {
	ca, err := d.authority(now)
	if err != nil {
		return nil, nil, err
	}
	if err := d.issueMissing(ca); err != nil {
		return nil, nil, err
	}
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return nil, nil, err
	}
	for _, entry := range entries {
		name, isPEM := strings.CutSuffix(entry.Name(), ".pem")
		if !isPEM || name == "ca" || name == "git-ca" {
			continue
		}
		certificate, err := d.reissue(ca, name, valid)
		if err != nil && d.index(name) >= 0 {
			err = fmt.Errorf("%s: %w\nRestore the file from /etc/honua/tls/node.pem on that node", d.file(entry.Name()), err)
			return nil, nil, afterRenewals(renewed, err)
		}
		if err != nil {
			skipped = append(skipped, fmt.Sprintf("%s was not renewed: %v", d.file(entry.Name()), err))
			continue
		}
		renewal, err := d.saveRenewed(name, certificate)
		if err != nil {
			return nil, nil, afterRenewals(renewed, err)
		}
		renewed = append(renewed, renewal)
	}
	if len(renewed) == 0 {
		return nil, skipped, fmt.Errorf("%s has no node or user certificate that its CA issued", d.path)
	}
	return renewed, skipped, afterRenewals(renewed, d.writeArchives())
}

// afterRenewals adds to an error the certificates that were renewed before it. err may be nil.
func afterRenewals(renewed []Renewal, err error) error {
	if err == nil || len(renewed) == 0 {
		return err
	}
	var names []string
	for _, renewal := range renewed {
		names = append(names, renewal.Name)
	}
	return fmt.Errorf("the certificates of %s were renewed, but the install archives were not rewritten: %w\n%s",
		strings.Join(names, ", "), err, tryAgain)
}

// issueMissing issues the certificates of nodes that were added to nodes.json, or given another host there, by hand.
func (d *Dir) issueMissing(ca *tlsfiles.Authority) error {
	for _, node := range d.Nodes {
		certificate, err := d.certificate(node.Name)
		_, keyErr := os.Stat(d.file(node.Name + ".key"))
		added := errors.Is(err, fs.ErrNotExist) && errors.Is(keyErr, fs.ErrNotExist)
		moved := err == nil && certificate.VerifyHostname(node.Host) != nil
		if added || moved {
			if err := d.issue(ca, node); err != nil {
				return err
			}
		}
	}
	return nil
}

// RenewCertificate gives a node, or the admin, a certificate for a year. It keeps the key unless the node's host is new.
func (d *Dir) RenewCertificate(name string, now time.Time) error {
	ca, err := d.authority(now)
	if err != nil {
		return err
	}
	if d.HasNode(name) {
		return d.issue(ca, d.Node(name))
	}
	certificate, err := d.reissue(ca, name, year)
	if err != nil {
		return err
	}
	return d.writeCertificate(name, certificate)
}

// Admin is the name of the admin's certificate and key in a directory.
const Admin = "admin"

// AdminCertificate returns the admin's certificate, or nil if the directory has no valid one.
func (d *Dir) AdminCertificate() *x509.Certificate {
	certificate, _ := d.certificate(Admin) // a caller may have other credentials
	return certificate
}

// AdminKeyPair returns the admin's credentials. An expired certificate is renewed in memory, so that a command which
// is about to renew it can call the cluster before it writes anything.
func (d *Dir) AdminKeyPair(now time.Time) (tls.Certificate, error) {
	pair, err := d.readPair(Admin)
	if err != nil {
		return tls.Certificate{}, err
	}
	if leaf, err := pair.Leaf(); err == nil && now.After(leaf.NotAfter) {
		ca, err := d.authority(now)
		if err != nil {
			return tls.Certificate{}, err
		}
		pair.Cert, err = ca.Renew(leaf, year)
		if err != nil {
			return tls.Certificate{}, err
		}
	}
	return tls.X509KeyPair(pair.Cert, pair.Key)
}

func (d *Dir) reissue(ca *tlsfiles.Authority, name string, valid time.Duration) ([]byte, error) {
	old, err := d.certificate(name)
	if err != nil {
		return nil, err
	}
	if old.IsCA {
		return nil, errors.New("it is a CA certificate")
	}
	// A node whose certificate is from `honua tls server` was never listed, and has no full archive.
	if !d.HasNode(name) && d.writtenArchive(name) != nil {
		return nil, fmt.Errorf("%s no longer lists the node", nodesFile)
	}
	return ca.Renew(old, valid)
}

func (d *Dir) saveRenewed(name string, certificate []byte) (Renewal, error) {
	leaf, err := tlsfiles.Pair{Cert: certificate}.Leaf()
	if err != nil {
		return Renewal{}, err
	}
	if err := d.writeCertificate(name, certificate); err != nil {
		return Renewal{}, err
	}
	renewal := Renewal{Name: name, CertFile: d.file(name + ".pem"), NotAfter: leaf.NotAfter}
	if !isNode(leaf) {
		return renewal, nil
	}
	renewal.Archive = ArchivePath(d.path, name)
	if d.index(name) < 0 {
		return renewal, d.writeCertificateArchive(name, certificate)
	}
	return renewal, nil
}

func isNode(certificate *x509.Certificate) bool {
	return slices.ContainsFunc(certificate.DNSNames, func(name string) bool {
		matches, _ := path.Match(tlsfiles.ServerRole("*"), name) // the pattern is valid
		return matches
	})
}

func adminRole(cluster string) *url.URL { return tlsfiles.RoleURI(cluster, "admin", "*") }
