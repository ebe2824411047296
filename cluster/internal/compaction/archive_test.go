package compaction

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/applier"
	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Scrubbing an archive leaves its newest snapshot, without the removed data.
func TestScrubbingKeepsTheNewestArchivedSnapshot(t *testing.T) {
	plain := clustertest.NewStore(t)
	uploading := clustertest.NewStore(t)
	part := &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{UploadId: "u", Digest: strings.Repeat("0", 64), Total: 2, RawSize: 9, Data: []byte("part")}}}
	clustertest.Apply(t, uploading, part)
	for name, test := range map[string]struct {
		states   []*fsm.Store // the oldest first
		kept     int
		rewrites bool
	}{
		"nothing was removed": {[]*fsm.Store{plain, plain}, 2, false}, "the older one has it": {[]*fsm.Store{uploading, plain}, 1, false}, "the newer one has it": {[]*fsm.Store{plain, uploading}, 1, true},
	} {
		t.Run(name, func(t *testing.T) {
			disk, err := storage.Open(t.TempDir(), slog.New(slog.DiscardHandler), nil)
			if err != nil {
				t.Fatal(err)
			}
			defer disk.Close()
			var newest string
			for i, store := range test.states {
				_, transport := raft.NewInmemTransport("")
				sink, err := disk.Snapshots.Create(1, uint64(i+5), 1, raft.Configuration{}, 1, transport)
				if err != nil {
					t.Fatal(err)
				}
				if err := (applier.Snapshot{State: store.State()}).Persist(sink); err != nil {
					t.Fatal(err)
				}
				newest = sink.ID()
			}
			if err := scrubSnapshots(disk, fsm.RemovedData{}); err != nil {
				t.Fatal(err)
			}
			left, err := disk.Snapshots.List()
			if err != nil || len(left) != test.kept || left[0].Index != 6 || (left[0].ID != newest) != test.rewrites {
				t.Fatalf("%d are left, %v", len(left), err)
			}
			if state, err := readSnapshot(disk, left[0].ID); err != nil || state.Upload("u") != nil {
				t.Errorf("it still has what was removed: %v", err)
			}
		})
	}
}

// The error names an archive that cannot be scrubbed, so that an operator can delete it.
func TestCorruptArchiveIsReported(t *testing.T) {
	c := New(Config{DataDirectory: t.TempDir(), Logger: slog.New(slog.DiscardHandler)})
	if err := c.scrubArchives(t.Context(), fsm.New()); err != nil {
		t.Errorf("nothing is there: %v", err)
	}
	folder := filepath.Join(c.cfg.DataDirectory, identity.RejoinFolder+"x")
	if err := os.Mkdir(folder, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, storage.LogFile), []byte("garbage"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := c.scrubArchives(t.Context(), fsm.New()); !errors.Is(err, failure.ErrDataDirectory) || !strings.Contains(err.Error(), folder) {
		t.Errorf("%v", err)
	}
}
