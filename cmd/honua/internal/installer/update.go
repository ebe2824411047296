package installer

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// prepareUpdate collects the files with which the archive updates an installed node.
func (in *installer) prepareUpdate(ctx context.Context) error {
	settings := in.installed
	files := settings.Cluster.TLS
	if !files.Enabled() {
		return fmt.Errorf("%s belongs to a node without certificates, so this archive is for another cluster\n"+
			"Install it on an empty machine, and restore a backup of this node there", in.layout.Settings())
	}
	if in.Paused && !settings.GitOps.StartPaused && !in.mayPause(ctx, settings) {
		return fmt.Errorf("--paused cannot change an installed node: set GitOps.StartPaused in %s", in.layout.Settings())
	}
	offered, err := in.certificate()
	if err != nil {
		return err
	}
	// A new host or CA comes with a new key, so a full archive is recognized by the node's name.
	named := !in.archive.CertificatesOnly() && in.archive.Node.Name == settings.Cluster.NodeID
	if err := in.checkSameNode(offered, files, named); err != nil {
		return err
	}
	if in.rolesOnly {
		return in.prepareRoles()
	}
	in.say("%s is already installed: its binary is unchanged.", settings.Cluster.NodeID)

	// A certificate with which the node could not restart is replaced whatever its age.
	installed, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile)
	if err == nil && nodearchive.Newer(installed.Leaf, offered) { // an old archive must not undo a repair
		in.say("Kept the certificate, the keys and the settings: the archive is older. Rebuild it with honua tls renew.")
		return nil
	}
	if err := checkValidity(offered); err != nil {
		return err
	}
	if named {
		if err := in.prepareFiles(ctx); err != nil {
			return err
		}
	}
	if offered.Equal(installed.Leaf) {
		in.say("Kept the certificate, which is valid until %s: the archive has no newer one.", date(offered.NotAfter))
		return nil
	}
	in.put(files.CertFile, in.archive.Files[nodearchive.Certificate], publicFile)
	in.sayAfterwards("Renewed the certificate, which is now valid until %s.", date(offered.NotAfter))
	return nil
}

// mayPause reports whether an installed node is empty, and will start as a new process. A running one would not read the
// setting.
func (in *installer) mayPause(ctx context.Context, settings *config.Config) bool {
	return !hasState(settings.Cluster.DataDirectory) && (in.restart || in.stopped(ctx))
}

func (in *installer) certificate() (*x509.Certificate, error) {
	return tlsfiles.Pair{Cert: in.archive.Files[nodearchive.Certificate]}.Leaf()
}

// checkSameNode checks that the archive's certificate is from an installed CA. It must also match the installed
// key, or with newKey the archive's own.
func (in *installer) checkSameNode(offered *x509.Certificate, installed config.TLS, newKey bool) error {
	ca, caErr := os.ReadFile(installed.CAFile)
	key := in.archive.Files[nodearchive.Key]
	var keyErr error
	if !newKey {
		key, keyErr = os.ReadFile(installed.KeyFile)
	}
	if err := errors.Join(caErr, keyErr); err != nil {
		return fmt.Errorf("%w\nRestore the file, or move %s away to install the node again", err, in.layout.Etc(""))
	}
	startOver := fmt.Sprintf("To discard the installed node instead, stop it, and move %s and %s away", in.layout.Etc(""), in.layout.Var(""))
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	if _, err := offered.Verify(x509.VerifyOptions{Roots: roots, CurrentTime: offered.NotAfter}); err != nil {
		return fmt.Errorf("this archive is from another CA than %s: use one from this node's cluster directory\n%s",
			installed.CAFile, startOver)
	}
	if _, err := tls.X509KeyPair(in.archive.Files[nodearchive.Certificate], key); err != nil {
		return fmt.Errorf("this archive is for another node: the certificate of %s does not match %s; use this machine's archive\n%s",
			in.archive.Node.Name, installed.KeyFile, startOver)
	}
	return nil
}

func checkValidity(certificate *x509.Certificate) error {
	now := time.Now()
	switch {
	case now.After(certificate.NotAfter):
		return fmt.Errorf("the archive's certificate expired on %s: run honua tls renew, and copy the archive again", date(certificate.NotAfter))
	case now.Before(certificate.NotBefore):
		return errors.New("the archive's certificate is not valid yet: correct the clock of this machine, or of the one that issued it")
	}
	return nil
}

func date(t time.Time) string { return t.UTC().Format(time.DateOnly) }
