package doctor

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

const day = 24 * time.Hour

func (d *doctor) checkCertificates() {
	role := tlsfiles.ServerRole(d.config.Cluster.Name)
	d.checkCertificate("Cluster.Tls", d.config.Cluster.TLS, role)
	d.checkCertificate("Api.Tls", d.config.API.TLS, "")
}

// checkCertificate loads the files as the server does. If a role is given, the certificate must have it.
func (d *doctor) checkCertificate(key string, files config.TLS, role string) {
	if !files.Enabled() {
		return
	}
	source, err := tlsfiles.Open(tlsfiles.Config{
		Files: tlsfiles.Files{CAFile: files.CAFile, CertFile: files.CertFile, KeyFile: files.KeyFile}, Role: role, Now: func() time.Time { return d.now },
	})
	if err != nil {
		d.wrong(key, "cannot be used: %v", err)
		return
	}
	if left := source.NotAfter().Sub(d.now); tlsfiles.ExpiresSoon(source.Leaf(), d.now) {
		d.weak(key+".CertFile", "%s expires in %d days; renew it with: honua tls renew", files.CertFile, int(left/day))
	}
	for _, ca := range certificatesIn(files.CAFile) {
		if left := ca.NotAfter.Sub(d.now); tlsfiles.ExpiresSoon(ca, d.now) {
			d.weak(key+".CaFile", "the CA %q expires in %d days; add the new CA to %s before you use certificates that it issued", ca.Subject.CommonName, int(left/day), files.CAFile)
		}
	}
}

// certificatesIn returns the certificates in a PEM file that could already be loaded.
func certificatesIn(path string) []*x509.Certificate {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	return tlsfiles.Certificates(data)
}

// Clocks are compared by the Date header of an answer, which has whole seconds.
// If the difference is more than 5 s, a leader makes no decisions that depend
// on time.
const (
	clockTimeout   = time.Second
	clockTolerance = 2 * time.Second
)

// checkClocks asks the other nodes that can be reached for the time.
func (d *doctor) checkClocks(ctx context.Context) {
	_, port, err := net.SplitHostPort(d.config.API.HTTPAddress)
	if err != nil {
		return
	}
	scheme := "http://"
	asker := &http.Client{Timeout: clockTimeout}
	if d.config.API.TLS.Enabled() {
		secured, err := connection.LoadTLS(d.config.API.TLS.CAFile, "", "")
		if err != nil {
			return
		}
		if secured == nil {
			secured = &tls.Config{MinVersion: tls.VersionTLS13}
		}
		scheme = "https://"
		asker.Transport = &http.Transport{TLSClientConfig: secured, DisableKeepAlives: true}
	}
	for _, host := range d.hosts() {
		d.checkClock(ctx, asker, scheme+net.JoinHostPort(strings.Trim(host, "[]"), port)+"/health/live", host)
	}
}

func (d *doctor) checkClock(ctx context.Context, asker *http.Client, url, host string) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return
	}
	answer, err := asker.Do(request)
	if err != nil {
		return // it may not run yet
	}
	answer.Body.Close()
	theirs, err := http.ParseTime(answer.Header.Get("Date"))
	if err != nil {
		return
	}
	if apart := time.Since(theirs).Abs(); apart > clockTolerance {
		d.weak("Cluster.Join", "the clock of %s is %s apart from this machine's; let both follow NTP: above 5s a leader decides nothing that depends on time", host, apart.Round(time.Second))
	}
}
