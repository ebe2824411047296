package inventory

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func hashesOf(names ...string) (hashes []string) {
	for _, name := range names {
		hashes = append(hashes, versioncodec.Digest([]byte(name)))
	}
	slices.Sort(hashes)
	return hashes
}

func references(names ...string) (files []versioncodec.Reference) {
	for _, name := range names {
		files = append(files, versioncodec.Reference{Path: name, SHA256: hashesOf(name)[0], Size: 1})
	}
	return files
}

func reserve(names ...string) *pb.Payload {
	return fsm.ReserveData("prod", "digest", "commit", references(names...))[0]
}

func storeVersion(t *testing.T, names ...string) *pb.Payload {
	var files []versioncodec.File
	for _, r := range references(names...) {
		files = append(files, r.File())
	}
	encoded, err := versioncodec.Encode(files)
	if err != nil {
		t.Fatal(err)
	}
	chunk := &pb.UploadChunk{UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}
	return &pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: chunk}}
}

func TestTrackerNamesOnlyTheChangedFiles(t *testing.T) {
	var many []string
	for i := range 200 {
		many = append(many, fmt.Sprintf("layer%03d", i))
	}
	withNew := append(slices.Clone(many), "new")
	settings := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: &pb.PolicyValue{}}}}
	held := &pb.RecordData{NodeId: "a", Incarnation: "a", Index: 100, Held: hashesOf("layer007")}
	store := fsm.NewStore(fsm.New())
	var tracker Tracker
	for _, step := range []struct {
		name    string
		payload *pb.Payload
		want    []string
	}{
		{"a new cluster", &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "id", Settings: settings}}}, nil},
		{"a format", &pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}}, nil},
		{"a node", &pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "a", Incarnation: "a"}}}, nil},
		{"the first files", reserve(many...), many},
		{"their version", storeVersion(t, many...), many},
		{"a holder", &pb.Payload{Command: &pb.Payload_RecordData{RecordData: held}}, []string{"layer007"}},
		{"other files", reserve("new", "unused", "personal"), []string{"new", "unused", "personal"}},
		{"a version that shares most files", storeVersion(t, withNew...), []string{"new"}},
		{"a dropped file", reserve("personal"), []string{"unused"}},
		{"a removal", &pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: hashesOf("personal")[0], Reason: "test"}}}, []string{"personal"}},
	} {
		before := store.State()
		data, err := fsm.Encode(fsm.Header{Term: 1, ProposedAt: 1}, step.payload)
		if err != nil {
			t.Fatal(err)
		}
		result, err := store.Apply(fsm.Entry{Index: before.Index() + 1, Term: 1, Data: data})
		if err := errors.Join(err, result.Err()); err != nil {
			t.Fatalf("%s: %v", step.name, err)
		}
		for i, state := range []*fsm.State{store.State(), before, store.State()} { // forth, back and forth
			if got := tracker.Update(state); !slices.Equal(got, hashesOf(step.want...)) {
				t.Errorf("%s, update %d: %d files changed, want %d", step.name, i, len(got), len(step.want))
			}
		}
		runtime.GC() // the tracker must not depend on its last state
	}
}
