package backup

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestBackupReplacesThatOfAnotherClusterOnlyAfterItsRestore(t *testing.T) {
	backupOfCluster := func(t *testing.T, id string, commands ...*pb.Payload) []byte {
		return backupOf(t, stateOf(t, id, commands...))
	}
	pause := &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "work"}}}
	earlier := backupOfCluster(t, "first")
	existing := backupOfCluster(t, "first", pause)
	digest := fmt.Sprintf("%x", sha256.Sum256(existing))
	restored := backupOfCluster(t, "second",
		&pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: &pb.StoreBackup{
			UploadId: "u", Digest: digest, Total: 1, Data: existing,
		}}},
		&pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: &pb.RestoreBackup{
			UploadId: "u", Digest: digest, Reason: "a loss",
		}}},
	)
	for name, test := range map[string]struct {
		existing, saved []byte
		want            bool
	}{
		"the first backup":               {nil, existing, true},
		"a file that is no backup":       {[]byte("name,population"), existing, true},
		"the same cluster":               {earlier, existing, true},
		"the same cluster, gone back":    {existing, earlier, true},
		"a reinstalled cluster":          {existing, backupOfCluster(t, "second"), false},
		"a cluster that has restored it": {existing, restored, true},
		"a later backup than that":       {backupOfCluster(t, "first", pause, pause), restored, false},
		"a copy that is cut off":         {existing[:len(existing)-1], restored, false},
	} {
		inEachStore(t, func(t *testing.T, to Store) {
			if test.existing != nil {
				store(t, to, "backup.snap", test.existing)
			}
			_, err := Save(t.Context(), to, "backup.snap", writing(test.saved))
			want := test.saved
			if !test.want {
				want = test.existing
			}
			if (err == nil) != test.want || errors.Is(err, ErrOtherCluster) == test.want || !bytes.Equal(contentOf(t, to, "backup.snap"), want) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
}

func TestIncompleteBackupIsSavedBesideTheCompleteOne(t *testing.T) {
	complete := backupOf(t, stateOf(t, labID))
	incomplete := backupOf(t, stateWithLostFile(t, labID))
	inEachStore(t, func(t *testing.T, to Store) {
		for i, step := range []struct {
			saved []byte
			want  string
		}{
			{complete, "honua.snap"},
			{incomplete, "honua.snap honua.snap.incomplete"},
			{incomplete, "honua.snap honua.snap.incomplete"},
			{complete, "honua.snap"},
		} {
			summary, err := Save(t.Context(), to, "honua.snap", writing(step.saved))
			if err != nil || summary.Incomplete() != bytes.Equal(step.saved, incomplete) {
				t.Fatalf("step %d: %+v, %v", i, summary, err)
			}
			if got := strings.Join(namesIn(t, to), " "); got != step.want || !bytes.Equal(contentOf(t, to, "honua.snap"), complete) {
				t.Fatalf("step %d leaves %s", i, got)
			}
		}
	})
}

func TestBackupThatIsCutOffIsNotSaved(t *testing.T) {
	whole := backupOf(t, stateOf(t, labID))
	inEachStore(t, func(t *testing.T, to Store) {
		for _, size := range []int{0, 20, len(whole) - 1} {
			if _, err := Save(t.Context(), to, "honua.snap", writing(whole[:size])); !errors.Is(err, fsm.ErrSnapshotDamaged) || len(namesIn(t, to)) > 0 {
				t.Errorf("%d bytes: %v", size, err)
			}
		}
	})
}

func TestBackupOfALaterFormatIsCheckedByItsChecksum(t *testing.T) {
	file := []byte("HONUASNP\x00\x00\x00\x63" + strings.Repeat(" whatever format 99 holds", 10_000))
	sum := sha256.Sum256(file)
	file = append(file, sum[:]...)
	if summary, err := Stream(io.Discard, writing(file)); err != nil || !summary.LaterFormat || summary.Size != int64(len(file)) {
		t.Errorf("%+v, %v", summary, err)
	}
	if _, err := Stream(io.Discard, writing(file[:len(file)-1])); !errors.Is(err, fsm.ErrSnapshotDamaged) {
		t.Errorf("one that is cut off: %v", err)
	}
}
