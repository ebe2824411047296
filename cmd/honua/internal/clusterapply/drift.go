package clusterapply

import (
	"bytes"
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
	// next has the settings after the change.
	next *config.Config
	// files are the other files that change. records has those of which only the host's record does.
	files, records []string
	// deleted are the files that the directory once installed, and no longer has.
	deleted []string
	// movesRepository is set if the repository or a branch changes, and changesRoles if the process lacks some roles.
	movesRepository, changesRoles bool
	// reload is set if the running process has to read its settings file again.
	reload bool
	// restartFor says why the running process is outdated, once the files have changed.
	restartFor []string
	ignored    []string
}

func (d drift) changesFiles() bool { return len(d.keys)+len(d.files)+len(d.deleted)+len(d.records) > 0 }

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
	d.installed, err = nodearchive.NewInstalled(parsed, host.Settings, host.Received)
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
	d.deleted = archive.Deletes(d.installed)
	d.next, err = config.Parse(layout.Settings(), next, nextEnviron(node, d.deleted))
	if err != nil {
		return d, fmt.Errorf("its settings would be invalid with the variables of %s: %w", nodearchive.Environment, err)
	}
	variables, _ := nodearchive.ParseEnvironment(host.Environment) // systemd skips invalid lines too
	present, err := config.Parse(layout.Settings(), host.Settings, variables)
	d.movesRepository = err != nil || !nodearchive.SameRepository(present, d.next)
	d.compareFiles(node, now)
	d.ignored, err = archive.IgnoredKeys(next, nodearchive.VariableNames(nextEnviron(node, d.deleted)))
	if err != nil {
		return d, err
	}
	err = d.compareProcess(host, next)
	return d, err
}

// nextEnviron returns the variables that a node has after the run.
func nextEnviron(node Node, deleted []string) []string {
	content := node.Archive.Files[nodearchive.Environment]
	if content == nil && !slices.Contains(deleted, nodearchive.Environment) {
		content = node.Host.Environment
	}
	environ, _ := nodearchive.ParseEnvironment(content) // systemd skips invalid lines too
	return environ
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
	// During a move to a new CA, the directory has two.
	cas := tlsfiles.Certificates(node.Archive.Files[nodearchive.CA])
	trusted := tlsfiles.Certificates(node.Host.CA)
	trusts := slices.ContainsFunc(cas, func(ca *x509.Certificate) bool {
		return slices.ContainsFunc(trusted, ca.Equal) || tlsfiles.IssuedBy(ca, trusted...)
	})
	certificate, unreadable := leaf(node.Host.Certificate) // a damaged one is replaced
	if !trusts || (unreadable == nil && !tlsfiles.IssuedBy(certificate, cas...)) {
		return errors.New("it belongs to another CA: use that cluster's directory, " +
			"or move the node to this CA with honua node install, as docs/operations/maintenance.md describes")
	}
	return nil
}

func (d *drift) compareFiles(node Node, now time.Time) {
	files := maps.Clone(node.Archive.Files)
	sameKey := nodearchive.Digest(files[nodearchive.Key]) == node.Host.Digests[nodearchive.Key]
	if sameKey && hostCertificateIsNewer(node) {
		d.certificate = node.Host.Certificate
		files[nodearchive.Certificate] = d.certificate
	}
	d.renew = needsCertificate(node.Archive, files[nodearchive.Certificate], now)
	if d.renew {
		d.certificate = nil
	}
	for _, name := range ComparedFiles(node.Archive) {
		differs := files[name] != nil && nodearchive.Digest(files[name]) != node.Host.Digests[name]
		if differs || (d.renew && name == nodearchive.Certificate) {
			d.files = append(d.files, name)
		}
	}
	// The host's records are the baseline of the next run, so they follow even if nothing else changes.
	if len(d.keys) == 0 && !bytes.Equal(files[nodearchive.SharedSettings], node.Host.Received.Settings) {
		d.records = append(d.records, nodearchive.SharedSettings)
	}
	for _, name := range d.otherDigests(node) {
		if !slices.Contains(d.files, name) && !slices.Contains(d.deleted, name) {
			d.records = append(d.records, name)
		}
	}
}

// ComparedFiles returns the files of an archive that are installed as they are, and compared by their digests.
func ComparedFiles(archive *nodearchive.Archive) []string {
	return append(slices.Sorted(maps.Keys(archive.Digests())), nodearchive.Certificate, nodearchive.Key, nodearchive.GossipKey)
}

// otherDigests returns the Git files and extra files in which the directory differs from the node's last archive. If the
// node has no record of that, its installed files stand in.
func (d drift) otherDigests(node Node) (names []string) {
	offered := node.Archive.Digests()
	received := d.installed.Digests
	all := maps.Clone(offered)
	maps.Copy(all, received)
	if received == nil {
		received = node.Host.Digests
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if offered[name] != received[name] {
			names = append(names, name)
		}
	}
	return names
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

// compareProcess compares the next files with those that the process has loaded, and not with the installed ones. An
// interrupted run, or honua node install, may have changed those already.
func (d *drift) compareProcess(host Host, next []byte) error {
	if host.Service != Running {
		return nil
	}
	if host.RunsOldBinary {
		d.restartFor = append(d.restartFor, newBinary)
	}
	extra := slices.DeleteFunc(slices.Concat(d.files, d.deleted), func(name string) bool { return !nodearchive.IsExtra(name) })
	d.restartFor = append(d.restartFor, slices.Compact(slices.Sorted(slices.Values(append(extra, host.NotLoaded...))))...)
	d.changesRoles = slices.ContainsFunc(d.keys, nodearchive.GivesRoles)
	if host.LoadedSettings == nil {
		d.restartFor = append(d.restartFor, "a settings file that has changed since its start")
		return nil
	}
	loaded, loadedErr := config.ReadKeys("the loaded settings", host.LoadedSettings)
	wanted, wantedErr := config.ReadKeys("the next settings", next)
	keys := loaded.Changes(wanted)
	d.restartFor = append(d.restartFor, keys.Where(config.Key.NeedsRestart).Names()...)
	d.changesRoles = d.changesRoles || slices.ContainsFunc(keys, nodearchive.GivesRoles)
	if !host.isCurrent() {
		d.restartFor = append(d.restartFor, keys.Where(nodearchive.GivesRoles).Names()...)
	}
	// A reload also tells the cluster that shared keys in the file are no new edit, which it would follow after a restart.
	d.reload = len(slices.Concat(keys, d.keys).Of(config.ClassReload, config.ClassShared)) > 0
	return errors.Join(loadedErr, wantedErr)
}

// newBinary is a reason for a restart.
const newBinary = "its new binary"

// fromElsewhere reports whether a host last received settings or files that this directory never had.
func (d drift) fromElsewhere(node Node) bool {
	known := d.installed.Has(node.Archive.Revision()) || slices.ContainsFunc(node.Revisions, d.installed.Has)
	return node.Host.Received.Settings != nil && !known
}

func leaf(encoded []byte) (*x509.Certificate, error) { return tlsfiles.Pair{Cert: encoded}.Leaf() }
