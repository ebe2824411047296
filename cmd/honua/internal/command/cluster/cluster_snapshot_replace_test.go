package cluster

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// backupOfCluster returns the backup of a cluster that has applied some commands after its founding.
func backupOfCluster(t *testing.T, id string, commands ...*pb.Payload) []byte {
	t.Helper()
	settings := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{
		{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}},
	}}
	founding := &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: id, ClusterName: "honua", Settings: settings,
	}}}
	store := fsm.NewStore(fsm.New())
	for i, command := range append([]*pb.Payload{founding}, commands...) {
		header := fsm.Header{Term: 1, Proposer: "n1", ProposedAt: 1}
		if i > 0 {
			header = fsm.Header{Proposer: "n1", ProposedAt: 1, Caller: &pb.Caller{Identity: "ann", Authentication: "token"}}
		}
		data, err := fsm.Encode(header, command)
		if err != nil {
			t.Fatal(err)
		}
		result, err := store.Apply(fsm.Entry{Index: uint64(i + 1), Term: 1, Data: data})
		if err != nil || result.Err() != nil {
			t.Fatal(err, result.Err())
		}
	}
	var file bytes.Buffer
	if err := fsm.WriteSnapshot(&file, store.State()); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func TestBackupReplacesThatOfAnotherClusterOnlyAfterItsRestore(t *testing.T) {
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
		path := filepath.Join(t.TempDir(), "backup.snap")
		if test.existing != nil {
			if err := os.WriteFile(path, test.existing, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		saved := bytes.NewReader(test.saved)
		if _, err := saved.Seek(0, io.SeekEnd); err != nil { // as after its download
			t.Fatal(err)
		}
		if err := checkReplaceable(path, saved); (err == nil) != test.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
