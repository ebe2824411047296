package web

import (
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
)

// warnings lists problems of a node that do not affect what it serves.
func (v view) warnings(now time.Time) []notice {
	var found []health.Finding
	for _, b := range v.contact.Backups {
		found = append(found, b.findings(now)...)
	}
	if disk := v.disk(); !disk.Hangs() { // a hung disk makes the layers stale, and is reported there
		found = append(found, disk.Findings()...)
	}
	if v.contact.Unwritten != "" {
		found = append(found, health.FileNotWritten.With(v.contact.Unwritten))
	}
	for _, certificate := range v.contact.Certificates {
		found = append(found, health.CertificateExpires.With(certificate))
	}
	for _, problem := range v.contact.UnusableCertificates {
		found = append(found, health.CertificateUnusable.With(problem))
	}
	if v.contact.WaitsFor != "" {
		found = append(found, health.NodeWaiting.With(v.contact.WaitsFor))
	}
	keys := strings.Join(v.contact.DifferingSettings, ", ")
	switch {
	case keys == "":
	case v.contact.Overruled:
		found = append(found, health.SettingsOverruled.With(keys))
	default:
		found = append(found, health.SettingsDiffer.With(keys))
	}
	return notices(found...)
}

func (b *Backups) findings(now time.Time) []health.Finding {
	backups := health.Backups{
		Directory: b.Directory, Upload: b.Upload, Interval: b.Interval, LastSuccess: b.LastSuccess,
		LimitedByDisk: b.LimitedByDisk, Kept: b.Kept, Keep: b.Keep,
	}
	if b.Err != nil {
		backups.Error = b.Err.Error()
	}
	return backups.Findings(now)
}

// waiting lists the reasons why new commits of an environment are not deployed.
func (e environmentView) waiting() []notice {
	found := []notice{}
	if p := e.pause; p != nil {
		pause := health.DescribePause(p.Actor, p.Reason, moment(p.Since), moment(p.Until))
		switch {
		case e.frozen && p.Reason == fsm.StartPausedReason:
			found = append(found, noticeOf(health.AwaitsRestore.With()))
		case e.frozen:
			found = append(found, noticeOf(health.Frozen.With(pause)))
		default:
			found = append(found, e.notice(health.Paused.With(pause, e.name)))
		}
	}
	if e.held != "" { // the commit is not named, because this document needs no credentials
		found = append(found, e.notice(health.SetAside.With("the newest commit", "", e.held, e.name)))
	}
	return found
}
