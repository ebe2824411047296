package tlsfiles

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"io"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"
)

// Files names PEM files. CertFile and KeyFile must be given together, and CAFile can be given alone.
type Files struct {
	CAFile, CertFile, KeyFile string
}

// material is the content of the files at one time. It is immutable.
type material struct {
	cert *tls.Certificate // nil without CertFile
	pool *x509.CertPool   // nil without CAFile
	// authorities is the same for two pools with the same certificates.
	authorities string
	// moving is the name of an authority that the file has together with its successor, or "".
	moving string
	// outdated is an errExpired if the certificate is not valid at the time at which it was loaded, or nil.
	outdated error
	// serverOnly says why peers would refuse the calls of a node with this certificate, or is nil.
	serverOnly error
}

// load reads and checks all files. It fails if one of them cannot be used, so that a certificate is never used with the
// key of another one.
func (f Files) load(now time.Time) (*material, error) {
	m := &material{}
	if f.CAFile != "" {
		data, err := os.ReadFile(f.CAFile)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errFile, err)
		}
		m.pool = x509.NewCertPool()
		if !m.pool.AppendCertsFromPEM(data) {
			return nil, fmt.Errorf("%w: %s holds no PEM certificate", errFile, f.CAFile)
		}
		m.authorities = identify(data)
		m.moving = movingAuthority(data)
	}
	if f.CertFile == "" && f.KeyFile == "" {
		return m, nil
	}
	key, err := readKey(f.KeyFile)
	if err != nil {
		return nil, err
	}
	chain, err := os.ReadFile(f.CertFile)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFile, err)
	}
	cert, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return nil, fmt.Errorf("%w: %s with %s: %w", errFile, f.CertFile, f.KeyFile, err)
	}
	m.cert = &cert
	m.outdated = f.validAt(cert.Leaf, now)
	return m, nil
}

// validAt returns an errExpired that names the file and its dates if a certificate is not valid at a time.
func (f Files) validAt(leaf *x509.Certificate, now time.Time) error {
	if !now.Before(leaf.NotBefore) && !now.After(leaf.NotAfter) {
		return nil
	}
	return fmt.Errorf("%w: %s is valid from %s to %s", errExpired, f.CertFile,
		leaf.NotBefore.UTC().Format(time.RFC3339), leaf.NotAfter.UTC().Format(time.RFC3339))
}

// identify returns equal values for files with the same certificates, in any order.
func identify(data []byte) string {
	var sums []string
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		sum := sha256.Sum256(block.Bytes)
		sums = append(sums, hex.EncodeToString(sum[:]))
	}
	slices.Sort(sums)
	all := sha256.Sum256([]byte(strings.Join(slices.Compact(sums), "\n")))
	return hex.EncodeToString(all[:8])
}

// checkRole makes sure that peers will accept the certificate: it must have the
// role, and come from an authority that is trusted here.
func (m *material) checkRole(role string, now time.Time, file string) error {
	if m.cert == nil || role == "" {
		return nil
	}
	if err := CheckRole(m.cert.Leaf, role); err != nil {
		return fmt.Errorf("%w: %s lacks the DNS name %s; issue one with: honua tls server", err, file, role)
	}
	chain := []*x509.Certificate{m.cert.Leaf}
	for _, der := range m.cert.Certificate[1:] {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("%w: %s: %w", errFile, file, err)
		}
		chain = append(chain, cert)
	}
	if m.outdated != nil { // whether the rest is right is seen at a time at which it was valid
		now = m.cert.Leaf.NotAfter
	}
	if err := verifyChain(chain, m.pool, now, x509.ExtKeyUsageServerAuth); err != nil {
		return fmt.Errorf("%w: %s: %w", errFile, file, err)
	}
	if err := verifyChain(chain, m.pool, now, x509.ExtKeyUsageClientAuth); err != nil {
		m.serverOnly = fmt.Errorf("%w: %s needs the key usage clientAuth too, because nodes call each other: %w", errFile, file, err)
	}
	return nil
}

// verifyChain checks the first certificate against authorities. The other certificates may be needed between the two.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool, now time.Time, usage x509.ExtKeyUsage) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, cert := range chain[1:] {
		options.Intermediates.AddCert(cert)
	}
	_, err := chain[0].Verify(options)
	return err
}

// OthersMayRead reports whether others than the owner may read a file that
// holds a secret, or write it. There is one exception: a file that belongs to
// root may be readable by a group, if this process does not run as root.
// Kubernetes mounts secrets like this for a pod with an fsGroup. Only members
// of that group can read the file, and only root can change it.
// On Windows, access control lists protect files, and the mode says nothing.
func OthersMayRead(info fs.FileInfo) bool {
	return runtime.GOOS != "windows" && othersMayRead(info, os.Geteuid())
}

func othersMayRead(info fs.FileInfo, euid int) bool {
	forbidden := fs.FileMode(0o077)
	if euid != 0 && belongsToRoot(info) {
		forbidden = 0o037
	}
	return info.Mode().Perm()&forbidden != 0
}

// readKey reads a private key, and refuses one that others than the owner can
// read. It checks the opened file and not the path, because the file may be
// replaced in between.
func readKey(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFile, err)
	}
	defer file.Close() //nolint:errcheck // it was only read
	info, err := file.Stat()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFile, err)
	}
	if OthersMayRead(info) {
		mode := info.Mode().Perm()
		return nil, fmt.Errorf("%w: %s has mode %#o; run: chmod 600 %s (for a secret that Kubernetes mounts, set defaultMode: 0400)", errKeyMode, path, mode, path)
	}
	data, err := io.ReadAll(io.LimitReader(file, maxKeyBytes))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errFile, err)
	}
	return data, nil
}

// maxKeyBytes is how many bytes of a key's file are read.
const maxKeyBytes = 1 << 20

// stamp changes when a file is replaced or written to.
type stamp struct {
	size    int64
	mode    fs.FileMode
	changed time.Time
}

func (f Files) stamps() (found [3]stamp) {
	for i, path := range []string{f.CAFile, f.CertFile, f.KeyFile} {
		if path == "" {
			continue
		}
		if info, err := os.Stat(path); err == nil {
			found[i] = stamp{info.Size(), info.Mode(), info.ModTime()}
		}
	}
	return found
}

// readable reports whether all files can be opened. A new owner can prevent that without changing a stamp.
func (f Files) readable() bool {
	for _, path := range []string{f.CAFile, f.CertFile, f.KeyFile} {
		if path == "" {
			continue
		}
		file, err := os.Open(path)
		if err != nil {
			return false
		}
		_ = file.Close() // nothing was written
	}
	return true
}
