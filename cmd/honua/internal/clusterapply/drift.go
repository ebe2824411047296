package clusterapply

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// drift is how an installed node differs from the directory.
type drift struct {
	installed nodearchive.Installed
	// join is the Join list that the node gets.
	join []string
	// certificate is the host's own, if it is newer than the directory's. An archive with an older one would be ignored.
	certificate []byte
	// renew is set if the directory has to issue a certificate first.
	renew bool
	// keys change in the settings file.
	keys config.Keys
	// files are the other files that change.
	files []string
	// restartFor says why the running process is outdated, once the files have changed.
	restartFor []string
	ignored    []string
}

func (d drift) changesFiles() bool { return len(d.keys)+len(d.files) > 0 }

// compare finds the drift of an installed node. An error says why the directory cannot manage it. With keepJoin, the
// node keeps its own list of peers.
func compare(node Node, keepJoin bool, now time.Time) (d drift, err error) {
	host := node.Host
	layout := nodearchive.Layout{}
	parsed, err := config.Parse(layout.Settings(), host.Settings, nil)
	if err != nil {
		return d, fmt.Errorf("its settings are invalid, so correct them on the host: %w", err)
	}
	if err := checkManaged(node, parsed); err != nil {
		return d, err
	}
	d.installed, err = nodearchive.NewInstalled(parsed, host.Settings, host.ReceivedSettings, host.ReceivedNode)
	if err != nil {
		return d, err
	}
	archive := *node.Archive
	if keepJoin && len(parsed.Cluster.Join) > 0 {
		archive.Join = parsed.Cluster.Join
	}
	d.join = archive.Join
	next, keys, err := archive.UpdateSettings(layout, d.installed)
	if err != nil {
		return d, err
	}
	d.keys = keys
	d.compareFiles(node, now)
	d.ignored, err = archive.IgnoredKeys(next, host.Variables)
	if err != nil {
		return d, err
	}
	d.restartFor, err = restartReasons(host, next)
	return d, err
}

// checkManaged fails unless the host has this very node, from the directory's CA, in the standard places.
func checkManaged(node Node, installed *config.Config) error {
	layout := nodearchive.Layout{}
	if installed.Cluster.NodeID != node.name() {
		return fmt.Errorf("its host has the node %s: correct nodes.json, or uninstall that node", installed.Cluster.NodeID)
	}
	if installed.Cluster.TLS.CertFile != layout.File(nodearchive.Certificate) {
		return errors.New("its certificate is not in the standard place: update it with honua node install")
	}
	ca, err := leaf(node.Archive.Files[nodearchive.CA])
	if err != nil {
		return fmt.Errorf("the directory's %s: %w", nodearchive.CA, err)
	}
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(node.Host.CA)
	_, distrust := ca.Verify(x509.VerifyOptions{Roots: trusted, CurrentTime: ca.NotAfter})
	certificate, unreadable := leaf(node.Host.Certificate) // a damaged one is replaced
	if distrust != nil || (unreadable == nil && certificate.CheckSignatureFrom(ca) != nil) {
		return errors.New("it belongs to another CA: use that cluster's directory, " +
			"or move the node to this CA with honua node install, as docs/operations/maintenance.md describes")
	}
	return nil
}

func (d *drift) compareFiles(node Node, now time.Time) {
	files := maps.Clone(node.Archive.Files)
	sameKey := digestOf(files[nodearchive.Key]) == node.Host.Digests[nodearchive.Key]
	if sameKey && hostCertificateIsNewer(node) {
		d.certificate = node.Host.Certificate
		files[nodearchive.Certificate] = d.certificate
	}
	d.renew = needsCertificate(node.Archive, files[nodearchive.Certificate], now)
	if d.renew {
		d.certificate = nil
	}
	for _, name := range comparedFiles() {
		differs := files[name] != nil && digestOf(files[name]) != node.Host.Digests[name]
		if differs || (d.renew && name == nodearchive.Certificate) {
			d.files = append(d.files, name)
		}
	}
	// The host's copy is the baseline of the next run, so it follows even if no key changes.
	if len(d.keys) == 0 && !bytes.Equal(files[nodearchive.SharedSettings], node.Host.ReceivedSettings) {
		d.files = append(d.files, nodearchive.SharedSettings)
	}
}

func hostCertificateIsNewer(node Node) bool {
	installed, installedErr := leaf(node.Host.Certificate)
	offered, offeredErr := leaf(node.Archive.Files[nodearchive.Certificate])
	return installedErr == nil && offeredErr == nil && nodearchive.Newer(installed, offered)
}

// needsCertificate reports whether a node's certificate is missing, is for another host, or is due for renewal.
func needsCertificate(archive *nodearchive.Archive, encoded []byte, now time.Time) bool {
	certificate, err := leaf(encoded)
	if err != nil || certificate.VerifyHostname(archive.Node.Host) != nil {
		return true
	}
	return renewalDue(certificate, archive, now)
}

// renewalDue reports whether a certificate is in its last third, and the archive's CA can extend it.
func renewalDue(certificate *x509.Certificate, archive *nodearchive.Archive, now time.Time) bool {
	ca, err := leaf(archive.Files[nodearchive.CA])
	lifetime := certificate.NotAfter.Sub(certificate.NotBefore)
	return err == nil && ca.NotAfter.After(certificate.NotAfter) && certificate.NotAfter.Sub(now) <= lifetime/3
}

// restartReasons compares the next settings with those of the process, and not with the file. An interrupted run, or
// honua node install, may have changed the file already.
func restartReasons(host Host, next []byte) (reasons []string, err error) {
	if host.Service != Running {
		return nil, nil
	}
	if host.RunsOldBinary {
		reasons = append(reasons, "its new binary")
	}
	if host.LoadedSettings == nil {
		return append(reasons, "a settings file that has changed since its start"), nil
	}
	loaded, loadedErr := config.ReadKeys("the loaded settings", host.LoadedSettings)
	wanted, wantedErr := config.ReadKeys("the next settings", next)
	keys := loaded.Changes(wanted).Where(config.Key.NeedsRestart)
	return append(reasons, keys.Names()...), errors.Join(loadedErr, wantedErr)
}

// fromElsewhere reports whether a host last received settings that this directory never had.
func (d drift) fromElsewhere(node Node) bool {
	revision := d.installed.Revision()
	known := revision == node.Archive.Revision() || slices.Contains(node.Revisions, revision)
	return node.Host.ReceivedSettings != nil && !known
}

func leaf(encoded []byte) (*x509.Certificate, error) { return tlsfiles.Pair{Cert: encoded}.Leaf() }

func digestOf(content []byte) string { return fmt.Sprintf("%x", sha256.Sum256(content)) }
