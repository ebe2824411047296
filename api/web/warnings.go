package web

import (
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// warnings lists problems of a node that do not affect what it serves.
func (v view) warnings(now time.Time) []notice {
	found := []notice{}
	add := func(code, message, remedy string) { found = append(found, notice{code, message, remedy}) }
	b := v.contact.Backups
	switch {
	case b == nil:
	case b.Err != nil:
		add("backup-failed", fmt.Sprintf("the newest scheduled backup to %s failed: %v; %s", b.Directory, b.Err, b.newest()),
			"make the directory writable, or start nodes until there is a quorum; the node retries automatically")
	case !b.LastSuccess.IsZero() && now.Sub(b.LastSuccess) > 2*b.Interval:
		add("backup-overdue", fmt.Sprintf("no backup to %s for two intervals; %s", b.Directory, b.newest()),
			"the log messages of this node say why")
	case b.LimitedByDisk:
		add("backup-space", fmt.Sprintf("only %d of %d backups are kept in %s, because the disk has no room for more", b.Kept, b.Keep, b.Directory),
			"free or add disk space, move Backup.Directory to another disk, or lower Backup.Keep")
	}
	if v.contact.Unwritten != "" {
		add("file-not-written", "a state or approval file cannot be written: "+v.contact.Unwritten,
			"free disk space below GitOps.StateDirectory and GitOps.ApprovalDirectory, and let this node's user write there; the node retries automatically")
	}
	for _, certificate := range v.contact.Certificates {
		add("certificate-expires", certificate, tlsfiles.NoticeRemedy)
	}
	for _, problem := range v.contact.UnusableCertificates {
		add("certificate-unusable", problem, tlsfiles.UnusableRemedy)
	}
	if v.contact.WaitsFor != "" {
		add("node-waiting", v.contact.WaitsFor, "the node retries automatically")
	}
	keys := strings.Join(v.contact.DifferingSettings, ", ")
	switch {
	case keys == "":
	case v.contact.Overruled:
		add("settings-overruled", "`honua settings apply` has overruled this node's settings file in "+keys,
			"change the file too and restart the node; otherwise its old values return with the next change of the file")
	default:
		add("settings-differ", "this node's settings file differs from the settings in effect in "+keys,
			"use the same file on all nodes and restart this one, or apply them with honua settings apply")
	}
	return found
}

func (b *Backups) newest() string {
	if b.LastSuccess.IsZero() {
		return "there is none yet"
	}
	return "the newest is of " + b.LastSuccess.UTC().Format(time.RFC3339)
}

// waiting lists the reasons why new commits of an environment are not deployed.
func (e environmentView) waiting() []notice {
	found := []notice{}
	add := func(code, message, remedy string) { found = append(found, notice{code, message, remedy}) }
	if e.pause != nil {
		add("paused", fmt.Sprintf("environment %s is paused by %s since %s: %s", e.name, e.pause.Actor, moment(e.pause.Since).Format(time.RFC3339), e.pause.Reason),
			fmt.Sprintf("honua environment resume %s, or --all", e.name))
	}
	if e.held != "" {
		add("held", fmt.Sprintf("the newest commit of environment %s is on hold: %s", e.name, e.held),
			fmt.Sprintf("honua environment show %[1]s; a new commit, or honua environment sync %[1]s --lift-hold", e.name))
	}
	return found
}
