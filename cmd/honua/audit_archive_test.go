package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// segmentList is the audit archive of one node.
type segmentList []*pb.ListArchivedAuditRecordsResponse

func (l segmentList) Segment(after uint64) (*pb.ListArchivedAuditRecordsResponse, error) {
	for _, segment := range l {
		if segment.GetLastSequence() > after {
			return segment, nil
		}
	}
	return nil, nil
}

// longAuditLog is a cluster whose state has dropped more than 3,000 audit records.
type longAuditLog struct {
	*admintest.Node
	admin.Proposer
	admin.Membership

	// segments have the records 1 to 5,000, a thousand each.
	segments segmentList
}

func newLongAuditLog(t *testing.T) *longAuditLog {
	log := &longAuditLog{Node: admintest.New(t)}
	log.Create("production", "roads")
	log.FillAudit(5000)
	for after := uint64(0); after < 5000; after += 1000 {
		log.segments = append(log.segments, admin.AuditSegment(log.Store().State(), after))
	}
	log.FillAudit(23_400)
	return log
}

func (l *longAuditLog) Linearize(context.Context) (*fsm.State, error) { return l.Store().State(), nil }

// serve starts a node for each archive, and returns the address of the first.
func (l *longAuditLog) serve(t *testing.T, archives ...segmentList) string {
	status := &pb.GetStatusResponse{}
	withServers := func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		if info.FullMethod == pb.ClusterService_GetStatus_FullMethodName {
			return status, nil
		}
		return handle(ctx, request)
	}
	for i, archive := range archives {
		server, err := admin.New(admin.Config{
			Proposer: l, Reader: l, Store: l.Store(), Membership: l, Logger: slog.New(slog.DiscardHandler),
			Data: admintest.NewData(t), HolderGuard: admintest.Guards{}, DiskGuard: admintest.Guards{},
			Classify: func(error) admin.Failure { return "" }, AuditArchive: archive,
			Options: []grpc.ServerOption{grpc.ChainUnaryInterceptor(withServers)},
		})
		if err != nil {
			t.Fatal(err)
		}
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		status.Servers = append(status.Servers, &pb.Server{Id: fmt.Sprint("n", i+1), GrpcAddress: listener.Addr().String()})
		served := make(chan error, 1)
		go func() { served <- server.Serve(listener) }()
		t.Cleanup(func() {
			server.Drain(t.Context())
			_ = wait.Receive(t, served) // the calls have shown that it served
		})
	}
	return status.GetServers()[0].GetGrpcAddress()
}

// exportedRuns returns the first and last sequence number of each run of consecutive records in an export.
func exportedRuns(t *testing.T, export string) (runs [][2]uint64) {
	t.Helper()
	for line := range strings.Lines(export) {
		var record struct{ Sequence uint64 }
		if err := json.Unmarshal([]byte(line), &record); err != nil {
			t.Fatal(err)
		}
		if len(runs) == 0 || runs[len(runs)-1][1]+1 != record.Sequence {
			runs = append(runs, [2]uint64{record.Sequence})
		}
		runs[len(runs)-1][1] = record.Sequence
	}
	return runs
}

func TestI16AuditCommandsIncludeArchivedRecords(t *testing.T) {
	t.Parallel()
	log := newLongAuditLog(t)
	all := log.segments
	state := log.Store().State()
	newest := state.Meta().AuditSequence
	want := func(t *testing.T, got outcome, code int, texts ...string) {
		t.Helper()
		for _, text := range texts {
			if got.code != code || !strings.Contains(got.out+got.err, text) {
				t.Errorf("want exit code %d and %q, got %d: %.300s %s", code, text, got.code, got.out, got.err)
			}
		}
	}

	t.Run("each node has a part", func(t *testing.T) {
		address := log.serve(t, segmentList{all[1], all[4]}, segmentList{all[0], all[3]}, segmentList{all[2]})
		whole := fmt.Sprintf("intact: %d records from 1 on", newest)
		want(t, honuaAt(t, address, "audit verify"), 0, whole)
		file := filepath.Join(t.TempDir(), "audit.jsonl")
		want(t, honua(t, "audit", "export", "--append", file, "--address", address), 0, "")
		want(t, honua(t, "audit", "verify", file), 0, whole)
		want(t, honuaAt(t, address, "audit export -e production"), 0, `"action":"deployment.`)
	})

	t.Run("no node has the second segment", func(t *testing.T) {
		address := log.serve(t, segmentList{all[2], all[3]}, segmentList{all[0]})
		want(t, honuaAt(t, address, "audit verify"), 0, "records 1001 to 2000 are missing", fmt.Sprintf("%d records from 1 on", newest-1000))
		export := honuaAt(t, address, "audit export")
		want(t, export, 0, "records 1001 to 2000 are not kept")
		if runs := exportedRuns(t, export.out); !slices.Equal(runs, [][2]uint64{{1, 1000}, {2001, newest}}) {
			t.Errorf("the export has %v", runs)
		}
		want(t, honuaAt(t, address, "audit export --after 900"), 1, "records 1001 to 2000 are not kept")

		file := filepath.Join(t.TempDir(), "audit.jsonl")
		want(t, honua(t, "audit", "export", "--append", file, "--address", address), 0, "the file starts after them")
		want(t, honua(t, "audit", "verify", file), 0, "records from 2001 on")

		begun := strings.SplitAfter(export.out, "\n")[:900]
		if err := os.WriteFile(file, []byte(strings.Join(begun, "")), 0o600); err != nil {
			t.Fatal(err)
		}
		stopped := honua(t, "audit", "export", "--append", file, "--address", address)
		want(t, stopped, 1, "has the records up to 1000 now", "records 1001 to 2000 are not kept")
	})

	t.Run("no node has an archive", func(t *testing.T) {
		address := log.serve(t, nil)
		want(t, honuaAt(t, address, "audit verify"), 0, fmt.Sprintf("records 1 to %d are missing", state.FirstAudit()-1))
	})

	t.Run("an archived record was changed", func(t *testing.T) {
		forged := proto.CloneOf(all[1])
		forged.Records[6].Actor = "mallory"
		address := log.serve(t, segmentList{all[0], forged, all[2], all[3]})
		want(t, honuaAt(t, address, "audit verify"), 1, "broken at record 1007")
	})

	t.Run("the archive is that of another log", func(t *testing.T) {
		other := admintest.New(t)
		other.FillAudit(5000)
		var foreign segmentList
		for after := uint64(0); after < 5000; after += 1000 {
			foreign = append(foreign, admin.AuditSegment(other.Store().State(), after))
		}
		want(t, honuaAt(t, log.serve(t, foreign), "audit verify"), 1, "The chain is broken")
	})
}
