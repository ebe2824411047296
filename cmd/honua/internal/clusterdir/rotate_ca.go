package clusterdir

import (
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// A move to a new CA has three calls, between which `honua cluster apply` changes the nodes:
//
//	BeginCARotation  nextCAFolder has the new CA, and ca.pem has the old one, then the new one
//	SwitchCA         ca.pem has the new one first, which issues all certificates from then on
//	RetireCA         ca.pem has only the new one, and nextCAFolder is gone
//
// Each call takes effect with one write. Open completes the other writes of an interrupted one.
const (
	nextCAFolder = "next-ca"
	nextCA       = nextCAFolder + "/ca"
)

// BeginCARotation creates the CA to which the cluster moves, unless a move has begun already.
func (d *Dir) BeginCARotation(now time.Time) (created bool, err error) {
	if next, _ := d.NextCA(); next != nil {
		return false, nil
	}
	current, err := d.certificate("ca")
	if err != nil {
		return false, err
	}
	pair, err := tlsfiles.NewAuthority(tlsfiles.SuccessorName(current, now), now, 10*year)
	if err != nil {
		return false, err
	}
	if err := os.MkdirAll(d.file(nextCAFolder), 0o700); err != nil {
		return false, err
	}
	if err := d.writePair(nextCA, pair); err != nil {
		return false, err
	}
	if err := d.resumeRotation(now); err != nil {
		return true, fmt.Errorf("the new CA was created, but not added to %s: %w\n%s", d.file(nodearchive.CA), err, tryAgain)
	}
	return true, nil
}

// NextCA returns the certificate of the CA to which the cluster is moving, or nil. switched is set after SwitchCA.
func (d *Dir) NextCA() (certificate []byte, switched bool) {
	certificate, err := d.read(nextCA + ".pem")
	if err != nil { // Open has reported any other cause than its absence
		return nil, false
	}
	trusted, _ := d.read(nodearchive.CA)
	return certificate, bytes.HasPrefix(trusted, certificate)
}

// NextCAProbe returns a short-lived certificate of the next CA, without roles. It shows whether a node trusts that CA.
func (d *Dir) NextCAProbe(now time.Time) (tls.Certificate, error) {
	pair, err := d.readPair(nextCA)
	if err != nil {
		return tls.Certificate{}, err
	}
	ca, err := tlsfiles.OpenAuthority(pair, now)
	if err != nil {
		return tls.Certificate{}, err
	}
	probe, err := ca.IssueClient("honua-cluster-apply", time.Hour)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(probe.Cert, probe.Key)
}

// SwitchCA gives the nodes and users new keys, and certificates of the next CA. Every node must trust that CA.
func (d *Dir) SwitchCA(now time.Time) error {
	next, nextErr := d.read(nextCA + ".pem")
	trusted, trustedErr := d.read(nodearchive.CA)
	if err := errors.Join(nextErr, trustedErr); err != nil {
		return err
	}
	if err := d.writeCertificate("ca", slices.Concat(next, bytes.ReplaceAll(trusted, next, nil))); err != nil {
		return err
	}
	if err := d.resumeRotation(now); err != nil {
		return fmt.Errorf("%s has switched to the new CA, but not all certificates were reissued: %w", d.path, err)
	}
	return nil
}

// RetireCA ends the move. No node may trust the old CA any more.
func (d *Dir) RetireCA() error {
	next, err := d.read(nextCA + ".pem")
	if err != nil {
		return err
	}
	if err := d.writeCertificate("ca", next); err != nil {
		return err
	}
	err = os.Remove(d.file(nextCA + ".pem")) // first, because it marks a move that is under way
	if err == nil {
		err = os.RemoveAll(d.file(nextCAFolder))
	}
	if err != nil {
		return fmt.Errorf("the old CA is retired, but %s was not deleted: %w", d.file(nextCAFolder), err)
	}
	return nil
}

// resumeRotation makes the other files follow nextCAFolder and ca.pem. It changes nothing if they do.
func (d *Dir) resumeRotation(now time.Time) error {
	if _, err := os.Stat(d.file(nextCA + ".pem")); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	next, nextErr := d.readPair(nextCA)
	trusted, trustedErr := d.read(nodearchive.CA)
	if err := errors.Join(nextErr, trustedErr); err != nil {
		return err
	}
	if !bytes.Contains(trusted, next.Cert) {
		return d.writeCertificate("ca", slices.Concat(bytes.TrimSpace(trusted), []byte("\n"), next.Cert))
	}
	if !bytes.HasPrefix(trusted, next.Cert) {
		return nil
	}
	if key, _ := d.read("ca.key"); !bytes.Equal(key, next.Key) {
		if err := d.write("ca.key", next.Key); err != nil {
			return err
		}
	}
	return d.rekeyAll(trusted, now)
}

// rekeyAll replaces the keys and certificates of the listed nodes and of all users, if an earlier CA has issued them.
func (d *Dir) rekeyAll(trusted []byte, now time.Time) error {
	ca, err := d.authority(now)
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return err
	}
	earlier := tlsfiles.Certificates(trusted)[1:]
	for _, entry := range entries {
		name, isPEM := strings.CutSuffix(entry.Name(), ".pem")
		if !isPEM {
			continue
		}
		old, err := d.certificate(name)
		if err != nil || old.IsCA || !tlsfiles.IssuedBy(old, earlier...) {
			continue
		}
		if isNode(old) && !d.HasNode(name) { // it has left the cluster, perhaps because its key has leaked
			continue
		}
		pair, err := ca.Rekey(old, year)
		if err != nil {
			return err
		}
		if err := d.writePair(name, pair); err != nil { // the certificate comes last, so an interrupted write is repeated
			return err
		}
	}
	return nil
}
