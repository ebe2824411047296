package fsm_test

import (
	"bytes"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Commands and states from before a removal are recognised if they have the file, and states can be written without it.
func TestRemovedDataIsFoundInOlderLogsAndStates(t *testing.T) {
	l := dataLab(t, 0)
	private := bytes.Repeat([]byte("private"), 10)
	public := []byte("public")
	whole := l.deployment(l.deploy("production", "c0"))
	l.storeData(private)
	l.deployData("c1", private)
	l.storeData(public)
	l.deployData("c2", public)
	old := l.state
	l.ok(l.submit("admin", &pb.RemoveData{Sha256: hashOf(private), Reason: "personal data", Contents: []string{whole.Digest}}))
	removed := l.state.RemovedData()

	for _, test := range []struct {
		name    string
		payload *pb.Payload
		in      bool
	}{
		{"a part of the file", &pb.Payload{Command: &pb.Payload_StoreData{StoreData: parts(private)[0]}}, true},
		{"a part of another file", &pb.Payload{Command: &pb.Payload_StoreData{StoreData: parts(public)[0]}}, false},
		{"a content with the file", &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{Digest: whole.Digest}}}, true},
		{"another content", &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{Digest: "d"}}}, false},
		{"a backup", &pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: &pb.StoreBackup{}}}, true},
		{"a decision", &pb.Payload{Command: &pb.Payload_RequestPoll{RequestPoll: &pb.RequestPoll{}}}, false},
	} {
		command, err := fsm.Encode(fsm.Header{}, test.payload)
		if err != nil {
			t.Fatal(err)
		}
		if got := removed.In(command); got != test.in {
			t.Errorf("%s: %v", test.name, got)
		}
		if (fsm.RemovedData{}).In(command) {
			t.Errorf("%s has a removed file, and none was removed", test.name)
		}
	}

	stripped := removed.Strip(old)
	if stripped.DataFile(hashOf(private)).Complete() || !stripped.DataFile(hashOf(public)).Complete() || stripped.Version(whole.Digest) != nil {
		t.Error("the state has the file, or lost another one")
	}
	if old.DataFile(hashOf(private)).RemovedAtMs != 0 {
		t.Error("the old state has changed")
	}
	var file bytes.Buffer
	if err := fsm.WriteSnapshot(&file, stripped); err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(file.Bytes(), versioncodec.Compress(private)) {
		t.Error("the snapshot has the file")
	}
	read, err := fsm.ReadSnapshot(&file)
	if err != nil || read.Hash() != stripped.Hash() {
		t.Errorf("it cannot be read back: %v", err)
	}
	if removed.Strip(stripped) != stripped {
		t.Error("a state without the file is written again")
	}
}
