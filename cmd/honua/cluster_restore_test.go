package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// If a new leader dropped the parts of a restore's file, the whole file is sent again with a new request id.
func TestRestoreBeginsAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "backup.snap")
	var want strings.Builder
	if err := fsm.WriteSnapshot(&want, fsm.New()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(want.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	const lost = "BACKUP_INCOMPLETE"
	for name, test := range map[string]struct {
		reasons []string
		flags   []string
		sent    int
		code    int
	}{
		"taken at once":             {sent: 1},
		"refused at the end":        {reasons: []string{lost}, sent: 2},
		"refused in the middle":     {reasons: []string{"CHUNK_OUT_OF_ORDER", lost}, sent: 3},
		"again and again":           {reasons: []string{lost, lost, lost, lost}, sent: 3, code: cli.ExitError},
		"under an id of the caller": {reasons: []string{lost}, flags: []string{"--request-id", "r-1"}, sent: 1, code: cli.ExitError},
		"for another reason":        {reasons: []string{"BACKUP_NEWER"}, sent: 1, code: cli.ExitError},
	} {
		t.Run(name, func(t *testing.T) {
			var ids []string
			api := &fakeAPI{restore: func(id, file string) (*pb.RestoreSnapshotResponse, error) {
				if file != want.String() {
					t.Errorf("%d bytes arrived of %d", len(file), want.Len())
				}
				ids = append(ids, id)
				if len(ids) <= len(test.reasons) {
					return nil, refusal(codes.Aborted, test.reasons[len(ids)-1], "the leader changed meanwhile, begin again")
				}
				return &pb.RestoreSnapshotResponse{AppliedIndex: 42, Epoch: 2}, nil
			}}
			address := api.serve(t)
			args := append([]string{"cluster", "snapshot", "restore", path, "--yes", "--reason", "the disks were lost", "--address", address}, test.flags...)
			got := honua(t, args...)
			if got.code != test.code || len(ids) != test.sent {
				t.Fatalf("exit code %d after %d were sent, not %d after %d: %s", got.code, len(ids), test.code, test.sent, got.err)
			}
			slices.Sort(ids)
			if len(slices.Compact(ids)) != test.sent {
				t.Errorf("it sent %d times, under %q", test.sent, ids)
			}
			if again := strings.Count(got.err, "sending it again"); again != test.sent-1 {
				t.Errorf("it says %d times that it sends again: %s", again, got.err)
			}
		})
	}
}

// The format of a snapshot is the one that was in force in its cluster. The file itself has another number.
func TestFormatOfASnapshot(t *testing.T) {
	got := honua(t, "cluster", "snapshot", "inspect", "../../fsm/testdata/snapshot/v3.snap")
	if got.code != 0 || !strings.Contains(got.out, "format 3\n") {
		t.Errorf("exit code %d\n%s%s", got.code, got.out, got.err)
	}
}

// A snapshot of format 4 names data files, and has none.
func TestSnapshotThatLacksDataFilesSaysSo(t *testing.T) {
	for file, lacks := range map[string]bool{"v3.snap": false, "v4.snap": true} {
		got := honua(t, "cluster", "snapshot", "inspect", "../../fsm/testdata/snapshot/"+file, "-o", "json")
		if got.code != 0 || strings.Contains(got.out, `"missingData"`) != lacks || strings.Contains(got.err, file+" lacks") != lacks {
			t.Errorf("%s: exit code %d\n%s%s", file, got.code, got.out, got.err)
		}
	}
}

func TestRestoreReadsStandardInput(t *testing.T) {
	var whole strings.Builder
	if err := fsm.WriteSnapshot(&whole, fsm.New()); err != nil {
		t.Fatal(err)
	}
	var restored []string
	address := (&fakeAPI{restore: func(_, file string) (*pb.RestoreSnapshotResponse, error) {
		restored = append(restored, file)
		return &pb.RestoreSnapshotResponse{}, nil
	}}).serve(t)
	restore := []string{"cluster", "snapshot", "restore", "-", "--reason", "a loss", "--address", address, "--yes"}
	for _, args := range [][]string{restore, {"cluster", "snapshot", "inspect", "-"}} {
		for _, size := range []int{0, whole.Len() / 2, whole.Len() - 1} {
			if got := honuaWith(t.Context(), t, whole.String()[:size], args...); got.code != cli.ExitError || !strings.Contains(got.err, "the piped backup") {
				t.Errorf("%s of %d bytes: %+v", args[2], size, got)
			}
		}
		if got := honuaWith(t.Context(), t, whole.String(), args...); got.code != 0 {
			t.Errorf("%s: %+v", args[2], got)
		}
	}
	if got := honuaWith(t.Context(), t, whole.String(), restore[:len(restore)-1]...); got.code == 0 || !strings.Contains(got.err, "needs --yes") {
		t.Errorf("without --yes: %+v", got)
	}
	if !slices.Equal(restored, []string{whole.String()}) {
		t.Errorf("the cluster got %d files", len(restored))
	}
}
