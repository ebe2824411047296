package tlsfiles

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/filecheck"
)

// Config says which files a Source reads, and how.
type Config struct {
	Files Files
	// Role is a DNS name that the certificate must have. An authority in CAFile
	// must then have issued the certificate, because peers would refuse it
	// otherwise. If Role is empty, no name is required.
	Role string
	// EvenOutdated makes Open accept a certificate that has expired, is not valid yet, or lacks clientAuth. Others refuse
	// connections with it, until its file is replaced. What needs no such connection goes on.
	EvenOutdated bool
	// CheckInterval is the shortest time between two checks of the files. Default
	// 1 s.
	CheckInterval time.Duration
	// Now returns the time. Default time.Now.
	Now func() time.Time
	// Logger receives every reload and every failed reload. It can be nil.
	Logger *slog.Logger
}

// Validate returns an error that wraps errFile if the settings cannot work.
func (c Config) Validate() error {
	switch {
	case (c.Files.CertFile == "") != (c.Files.KeyFile == ""):
		return fmt.Errorf("%w: certificate and key go together", errFile)
	case c.Files == Files{}:
		return fmt.Errorf("%w: none is named", errFile)
	case c.CheckInterval < 0:
		return fmt.Errorf("%w: check interval %v is negative", errFile, c.CheckInterval)
	}
	return nil
}

// Source has the content of the files. It checks for changes when a handshake
// needs them, but does not wait for files that hang. If new files cannot be
// used, it reports that, and continues with the earlier ones.
type Source struct {
	config Config
	// checks runs check, which is the only writer of the fields below.
	checks filecheck.Runner

	mu      sync.Mutex
	current *material
	seen    [3]stamp
	checked time.Time
	failed  string // why the present files are not in use, or ""
}

// Open loads the files. Its errors wrap errFile, errKeyMode, errExpired or errRole.
func Open(c Config) (*Source, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.CheckInterval == 0 {
		c.CheckInterval = time.Second
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	s := &Source{config: c, checked: c.Now(), seen: c.Files.stamps()}
	loaded, err := s.load(s.checked)
	if err == nil && !c.EvenOutdated {
		err = cmp.Or(loaded.outdated, loaded.serverOnly)
	}
	if err != nil {
		return nil, err
	}
	s.current = loaded
	return s, nil
}

// ExpiresSoon reports whether a certificate has less than 30 days and less than a quarter of its lifetime left. Automatic
// renewal usually happens when a third is left.
func ExpiresSoon(cert *x509.Certificate, now time.Time) bool {
	return cert.NotAfter.Sub(now) < min(30*24*time.Hour, cert.NotAfter.Sub(cert.NotBefore)/4)
}

// Notice says that the certificate in use is not valid now, expires soon, or lacks clientAuth. Otherwise it is empty.
func (s *Source) Notice() string {
	m := s.material()
	if m.cert == nil {
		return ""
	}
	notice := NoticeOf(s.config.Files.CertFile, m.cert.Leaf, s.config.Now())
	if notice == "" && m.serverOnly != nil {
		return m.serverOnly.Error()
	}
	return notice
}

// NoticeOf is like Notice, for any certificate and the file that it is in.
func NoticeOf(file string, leaf *x509.Certificate, now time.Time) string {
	date := func(t time.Time) string { return t.UTC().Format(time.RFC3339) }
	left := leaf.NotAfter.Sub(now)
	switch {
	case left < 0:
		return fmt.Sprintf("the certificate %s expired at %s: connections with it are refused", file, date(leaf.NotAfter))
	case now.Before(leaf.NotBefore):
		return fmt.Sprintf("the certificate %s is not valid before %s, or this machine's clock is wrong: connections with it are refused", file, date(leaf.NotBefore))
	case !ExpiresSoon(leaf, now):
		return ""
	case left < 24*time.Hour:
		return fmt.Sprintf("the certificate %s expires at %s", file, date(leaf.NotAfter))
	}
	return fmt.Sprintf("the certificate %s expires at %s, in %d days", file, date(leaf.NotAfter), int(left/(24*time.Hour)))
}

// Unusable says why the files on disk were rejected, so that a restart would lose the ones in use. It is empty if the
// files on disk are in use.
func (s *Source) Unusable() string {
	s.material()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failed == "" {
		return ""
	}
	return "the node could not restart with the certificate files on its disk (" + s.failed + ")"
}

// Valid reports whether the certificate in use is valid now, or there is none.
func (s *Source) Valid() bool {
	m := s.material()
	return m.cert == nil || s.config.Files.validAt(m.cert.Leaf, s.config.Now()) == nil
}

// Leaf returns the certificate in use, or nil.
func (s *Source) Leaf() *x509.Certificate {
	if m := s.material(); m.cert != nil {
		return m.cert.Leaf
	}
	return nil
}

// NotAfter returns the time at which the certificate in use expires, or the
// zero time if there is none.
func (s *Source) NotAfter() time.Time {
	if m := s.material(); m.cert != nil {
		return m.cert.Leaf.NotAfter
	}
	return time.Time{}
}

// Authorities identifies the authorities in use. It is the same for two nodes
// that trust the same authorities, and "" without CAFile.
func (s *Source) Authorities() string { return s.material().authorities }

// material returns the content in use. It first checks the files, if the last
// check was long enough ago.
func (s *Source) material() *material {
	now := s.config.Now()
	s.mu.Lock()
	since := now.Sub(s.checked)
	s.mu.Unlock()
	if since < 0 || since >= s.config.CheckInterval {
		s.checks.Run(func() { s.check(now) })
	}
	return s.loaded()
}

func (s *Source) loaded() *material {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

// check reloads the files if they have changed. It holds no lock while it reads them.
func (s *Source) check(now time.Time) {
	// The stamps are taken before the files are read, so that a file that changes
	// meanwhile is read again next time.
	if seen := s.config.Files.stamps(); seen != s.seen || s.failed != "" || !s.config.Files.readable() {
		s.reload(seen, now)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.checked = now
}

func (s *Source) load(now time.Time) (*material, error) {
	loaded, err := s.config.Files.load(now)
	if err == nil {
		err = loaded.checkRole(s.config.Role, now, s.config.Files.CertFile)
	}
	return loaded, err
}

func (s *Source) reload(seen [3]stamp, now time.Time) {
	loaded, err := s.load(now)
	if err == nil {
		err = loaded.outdated
	}
	if err == nil && s.loaded().serverOnly == nil { // a single node may never have needed clientAuth
		err = loaded.serverOnly
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = seen
	if err != nil {
		if s.failed != err.Error() {
			s.config.Logger.Error("TLS files changed and cannot be used; those loaded before stay in use", "error", err)
		}
		s.failed = err.Error()
		return
	}
	s.current = loaded
	s.failed = ""
	if loaded.cert != nil {
		s.config.Logger.Info("TLS files reloaded", "not_after", loaded.cert.Leaf.NotAfter)
		return
	}
	s.config.Logger.Info("TLS files reloaded")
}

// CheckClient checks the certificates of a connected client against the present
// authorities, because a connection can last longer than certificates and
// authorities.
func (s *Source) CheckClient(state tls.ConnectionState) error {
	return s.verify(state.PeerCertificates, x509.ExtKeyUsageClientAuth)
}

// verify checks the certificates of a peer against the present authorities.
func (s *Source) verify(peer []*x509.Certificate, usage x509.ExtKeyUsage) error {
	if len(peer) == 0 {
		return errors.New("the peer showed no certificate")
	}
	return verifyChain(peer, s.material().pool, s.config.Now(), usage)
}
