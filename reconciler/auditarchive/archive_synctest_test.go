package auditarchive

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// runningArchive follows the state of one node.
type runningArchive struct {
	*Archive
	t    *testing.T
	node *admintest.Node
	stop func()
}

func start(t *testing.T, node *admintest.Node, directory string, maxBytes int64) *runningArchive {
	t.Helper()
	archive, err := New(Config{
		Directory: directory, MaxBytes: maxBytes, Store: node.Store(), Page: admin.AuditSegment, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = archive.Run(ctx)
	}()
	stop := func() {
		cancel()
		wait.Receive(t, done)
	}
	t.Cleanup(stop)
	return &runningArchive{Archive: archive, t: t, node: node, stop: stop}
}

// grow lets the audit log grow to some number of records, by a thousand in each second.
func (a *runningArchive) grow(records uint64) {
	for n := a.node.Store().State().Meta().AuditSequence; n < records; n += 1000 {
		a.node.FillAudit(n + 1000)
		time.Sleep(time.Second)
	}
}

// runs returns the first and last sequence number of each run of consecutive archived records.
func (a *runningArchive) runs() (runs [][2]uint64) {
	a.t.Helper()
	for after := uint64(0); ; {
		segment, err := a.Segment(after)
		if err != nil {
			a.t.Fatal(err)
		}
		if segment == nil {
			return runs
		}
		for _, record := range segment.GetRecords() {
			if len(runs) == 0 || record.GetSequence() != after+1 {
				runs = append(runs, [2]uint64{record.GetSequence()})
			}
			after = record.GetSequence()
			runs[len(runs)-1][1] = after
		}
	}
}

func TestI16EveryDroppedRecordIsArchivedAcrossARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := admintest.New(t)
		directory := filepath.Join(t.TempDir(), "audit")
		archive := start(t, node, directory, MaxBytes)
		archive.grow(5000)
		if _, err := os.Stat(directory); err == nil {
			t.Error("a short audit log is archived")
		}
		archive.grow(12_000)
		archive.stop()

		node.FillAudit(18_000)
		archive = start(t, node, directory, MaxBytes)
		archive.grow(24_000)
		dropped := node.Store().State().FirstAudit() - 1
		if runs := archive.runs(); dropped == 0 || len(runs) != 1 || runs[0][0] != 1 || runs[0][1] < dropped {
			t.Errorf("the state has dropped %d records, and the archive has %v", dropped, runs)
		}
		if warnings := archive.Warnings(); len(warnings) > 0 {
			t.Error(warnings)
		}
	})
}

func TestArchiveWarnsBeforeItDropsRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 400_000 // about nine segments, whose hashes cannot be compressed
		directory := filepath.Join(t.TempDir(), "audit")
		archive := start(t, admintest.New(t), directory, limit)
		records := uint64(10_000)
		for ; len(archive.Warnings()) == 0 && records < 30_000; records += 1000 {
			archive.grow(records)
		}
		if runs := archive.runs(); runs[0][0] != 1 || records == 30_000 {
			t.Fatalf("at the first warning, after %d records, the archive has %v", records, runs)
		}

		archive.grow(records + 4000)
		segments, _ := listSegments(directory)
		var size int64
		for _, s := range segments {
			info, err := os.Stat(s.path)
			if err != nil {
				t.Fatal(err)
			}
			size += info.Size()
		}
		if runs := archive.runs(); size > limit || len(runs) != 1 || runs[0][0] == 1 {
			t.Errorf("the archive has %v in %d bytes", runs, size)
		}

		for _, s := range segments[:len(segments)-1] { // the remedy
			if err := os.Remove(s.path); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Minute)
		if warnings := archive.Warnings(); len(warnings) > 0 {
			t.Error(warnings)
		}
	})
}

func TestFailedWriteIsReportedAndRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		directory := filepath.Join(t.TempDir(), "audit")
		if err := os.WriteFile(directory, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		archive := start(t, admintest.New(t), directory, MaxBytes)
		archive.grow(11_000)
		if warnings := archive.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], "cannot archive") {
			t.Errorf("the warnings are %q", warnings)
		}
		if err := os.Remove(directory); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if runs := archive.runs(); len(runs) != 1 || runs[0][0] != 1 || len(archive.Warnings()) > 0 {
			t.Errorf("the archive has %v, and the warnings %q", runs, archive.Warnings())
		}
	})
}

func TestDamagedSegmentIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		directory := filepath.Join(t.TempDir(), "audit")
		archive := start(t, admintest.New(t), directory, MaxBytes)
		archive.grow(13_000)
		path := filepath.Join(directory, "000000001001-000000002000.pb.gz")
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		content[len(content)/2] ^= 1
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if runs := archive.runs(); len(runs) != 2 || runs[0] != [2]uint64{1, 1000} || runs[1][0] != 2001 {
			t.Errorf("the archive has %v", runs)
		}
	})
}

func TestNewRefusesAnIncompleteConfiguration(t *testing.T) {
	for field, remove := range map[string]func(*Config){
		"Directory": func(c *Config) { c.Directory = "" },
		"MaxBytes":  func(c *Config) { c.MaxBytes = 0 },
		"Store":     func(c *Config) { c.Store = nil },
		"Page":      func(c *Config) { c.Page = nil },
		"Logger":    func(c *Config) { c.Logger = nil },
	} {
		config := Config{Directory: "audit", MaxBytes: MaxBytes, Store: admintest.New(t).Store(), Page: admin.AuditSegment, Logger: slog.Default()}
		remove(&config)
		if _, err := New(config); err == nil {
			t.Errorf("a configuration without %s is accepted", field)
		}
	}
}
