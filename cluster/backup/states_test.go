package backup

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/network/objectstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

const labID = "lab-id"

// stateOf returns the state of a cluster that has applied some commands after its founding.
func stateOf(t *testing.T, id string, commands ...*pb.Payload) *fsm.State {
	t.Helper()
	settings := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{
		{Name: "production", Branch: "main", Policy: &pb.PolicyValue{}},
	}}
	founding := &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: id, ClusterName: "honua", Settings: settings,
	}}}
	log := fsm.NewStore(fsm.New())
	for i, command := range append([]*pb.Payload{founding}, commands...) {
		header := fsm.Header{Term: 1, Proposer: "n1", ProposedAt: 1}
		if !fsm.Decision(command) {
			header.Caller = &pb.Caller{Identity: "ann", Authentication: "token"}
		}
		data, err := fsm.Encode(header, command)
		if err != nil {
			t.Fatal(err)
		}
		result, err := log.Apply(fsm.Entry{Index: uint64(i + 1), Term: 1, Data: data})
		if err != nil || result.Err() != nil {
			t.Fatalf("%T: %v, %v", command.GetCommand(), err, result.Err())
		}
	}
	return log.State()
}

// stateWithLostFile returns the state of a cluster whose only node has lost the data file of a deployment.
func stateWithLostFile(t *testing.T, id string) *fsm.State {
	t.Helper()
	file := versioncodec.Reference{Path: "roads.geojson", SHA256: versioncodec.Digest([]byte("roads")), Size: 5}
	version, err := versioncodec.Encode([]versioncodec.File{{Path: "metadata.json", Content: []byte("{}")}, file.File()})
	if err != nil {
		t.Fatal(err)
	}
	digest := versioncodec.Digest(version)
	commit := strings.Repeat("c", 40)
	commands := []*pb.Payload{
		{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n1", Incarnation: "i1", Voter: true}}},
		{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Version: "v", Format: format.Newest}}},
		{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: format.Newest}}},
		fsm.ReserveData("production", digest, commit, []versioncodec.Reference{file})[0],
	}
	reserved := stateOf(t, id, commands...)
	commands = append(commands,
		&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n1", Incarnation: "i1", Index: reserved.Index(), Held: []string{file.SHA256}}}},
		&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
			UploadId: "u", Digest: digest, Total: 1, RawSize: int64(len(version)), Data: versioncodec.Compress(version),
		}}},
		reviewtest.Complete(reserved, &pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
			Environment: "production", ExpectedSequence: reserved.Environment("production").Sequence, IdStem: "production-20261121-140000",
			Commit: commit, Digest: digest, Branch: "main", Voters: []string{"n1"},
		}}}),
	)
	return stateOf(t, id, append(commands, &pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
		NodeId: "n1", Incarnation: "i1", Index: uint64(len(commands) + 1), Missing: []string{file.SHA256},
	}}})...)
}

func writeBackup(_ context.Context, w io.Writer, state *fsm.State) error {
	return fsm.WriteBackup(w, state, func(io.Writer, *fsm.DataFile) error { return fsm.ErrDetached })
}

func backupOf(t *testing.T, state *fsm.State) []byte {
	t.Helper()
	var file bytes.Buffer
	if err := writeBackup(t.Context(), &file, state); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

func writing(content []byte) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	}
}

// inEachStore runs a test in an empty directory, and in an empty bucket.
func inEachStore(t *testing.T, test func(*testing.T, Store)) {
	t.Run("directory", func(t *testing.T) { test(t, objectstore.Directory(t.TempDir())) })
	t.Run("bucket", func(t *testing.T) { test(t, s3server.New(t).Open(t, "prod")) })
}

func store(t *testing.T, in Store, name string, content []byte) {
	t.Helper()
	if err := in.Put(t.Context(), name, writing(content)); err != nil {
		t.Fatal(err)
	}
}

func contentOf(t *testing.T, in Store, name string) []byte {
	t.Helper()
	file, err := in.Open(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	content, err := io.ReadAll(file)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// namesIn returns the sorted names of all files that are not hidden.
func namesIn(t *testing.T, in Store) (names []string) {
	t.Helper()
	objects, err := in.List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objects {
		if !strings.HasPrefix(object.Name, ".") {
			names = append(names, object.Name)
		}
	}
	slices.Sort(names)
	return names
}
