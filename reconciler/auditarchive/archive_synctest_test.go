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

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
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
		CaughtUp: func() bool { return true },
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

// I16. Another audit log begins in the data directory, and shares only the first records with the archived one.
func TestSegmentsOfAnotherHistoryAreNeverServed(t *testing.T) {
	for name, shared := range map[string]uint64{"a new cluster": 0, "a restored backup": 1500} {
		synctest.Test(t, func(t *testing.T) {
			directory := filepath.Join(t.TempDir(), "audit")
			lost := start(t, admintest.New(t), directory, MaxBytes)
			lost.grow(13_000)
			lost.stop()

			node := admintest.New(t)
			node.FillAudit(shared)
			node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "another history"}}})
			node.FillAudit(5000)
			archive := start(t, node, directory, MaxBytes)
			expectOwnRecords := func(least uint64) {
				t.Helper()
				var after uint64
				for segment, _ := archive.Segment(0); segment != nil; segment, _ = archive.Segment(after) {
					if want := admin.AuditSegment(node.Store().State(), after); !proto.Equal(segment, want) {
						t.Fatalf("%s: the records after %d are not the cluster's", name, after)
					}
					after = segment.GetLastSequence()
				}
				if after < least {
					t.Errorf("%s: the archive ends at %d", name, after)
				}
			}
			expectOwnRecords(shared / 1000 * 1000)
			archive.grow(15_000)
			expectOwnRecords(5000)
			if kept, _ := filepath.Glob(filepath.Join(directory, "set-aside-*", "*2001-*3000.pb.gz")); len(kept) != 1 {
				t.Errorf("%s: the other history's records were deleted", name)
			}
		})
	}
}

// I16. The state has dropped all records that the archive could be compared with.
func TestOldSegmentsCountOnlyInTheClusterThatWroteThem(t *testing.T) {
	node := admintest.New(t)
	node.FillAudit(21_000)
	for cluster, served := range map[string]bool{"c1": true, "": true, "lost": false} {
		a := archiveOf(t, span{1, 10})
		a.config.Store = node.Store()
		if err := os.WriteFile(filepath.Join(a.config.Directory, "cluster-id"), []byte(cluster), 0o600); err != nil {
			t.Fatal(err)
		}
		if segment, err := a.Segment(0); (segment != nil) != served || err != nil {
			t.Errorf("an archive of %q has %v, %v", cluster, segment, err)
		}
	}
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
		archive.stop()
		archive = start(t, archive.node, directory, MaxBytes)
		synctest.Wait()
		if warnings := archive.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], filepath.Base(path)) {
			t.Errorf("after a restart, the warnings are %q", warnings)
		}
	})
}

func TestNewRefusesAnIncompleteConfiguration(t *testing.T) {
	for field, remove := range map[string]func(*Config){
		"Directory": func(c *Config) { c.Directory = "" },
		"MaxBytes":  func(c *Config) { c.MaxBytes = 0 },
		"Store":     func(c *Config) { c.Store = nil },
		"CaughtUp":  func(c *Config) { c.CaughtUp = nil },
		"Page":      func(c *Config) { c.Page = nil },
		"Logger":    func(c *Config) { c.Logger = nil },
	} {
		config := Config{Directory: "audit", MaxBytes: MaxBytes, Store: admintest.New(t).Store(), Page: admin.AuditSegment, Logger: slog.Default()}
		config.CaughtUp = func() bool { return true }
		remove(&config)
		if _, err := New(config); err == nil {
			t.Errorf("a configuration without %s is accepted", field)
		}
	}
}
