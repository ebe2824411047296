package planning

import (
	"errors"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// newCluster returns the store of a cluster in the newest format, with one environment.
func newCluster(t *testing.T, environment string) *fsm.Store {
	t.Helper()
	store := fsm.NewStore(fsm.New())
	settings := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: environment, Branch: "main", Policy: &pb.PolicyValue{}}}}
	applyTo(t, store, &pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "id", Settings: settings}}})
	applyTo(t, store, &pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}})
	return store
}

func applyTo(t *testing.T, store *fsm.Store, payload *pb.Payload) *fsm.State {
	t.Helper()
	data, err := fsm.Encode(fsm.Header{Term: 1, ProposedAt: 1}, payload)
	if err != nil {
		t.Fatal(err)
	}
	result, err := store.Apply(fsm.Entry{Index: store.State().Index() + 1, Term: 1, Data: data})
	if err := errors.Join(err, result.Err()); err != nil {
		t.Fatal(err)
	}
	return store.State()
}

func TestLostAndUnreplicatedFilesFollowHoldersAndDisks(t *testing.T) {
	store := newCluster(t, "prod")
	apply := func(payload *pb.Payload) *fsm.State { return applyTo(t, store, payload) }
	register := func(disk string) *fsm.State {
		return apply(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "a", Incarnation: disk}}})
	}
	report := func(held, missing []string) *fsm.State {
		m := &pb.RecordData{NodeId: "a", Incarnation: "first", Index: store.State().Index(), Held: held, Missing: missing}
		return apply(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: m}})
	}
	rivers := versioncodec.Reference{Path: "rivers", SHA256: versioncodec.Digest([]byte("rivers")), Size: 6}
	roads := versioncodec.Reference{Path: "roads", SHA256: versioncodec.Digest([]byte("roads")), Size: 5}
	encoded, err := versioncodec.Encode([]versioncodec.File{rivers.File(), roads.File()})
	if err != nil {
		t.Fatal(err)
	}
	chunk := &pb.UploadChunk{UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}
	register("first")
	apply(fsm.ReserveData("prod", "digest", "commit", []versioncodec.Reference{rivers, roads})[0])

	steps := []struct {
		name  string
		state *fsm.State
		want  []string
	}{
		{"without holders", apply(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: chunk}}), []string{"rivers", "roads"}},
		{"with a holder", report([]string{rivers.SHA256, roads.SHA256}, nil), nil},
		{"after one is damaged", report(nil, []string{roads.SHA256}), []string{"roads"}},
		{"after the disk is replaced", register("second"), []string{"rivers", "roads"}},
	}
	for _, versions := range []*Versions{nil, NewVersions(nil)} {
		for _, i := range []int{0, 1, 2, 3, 1, 0, 2} { // a slow watcher has an older state
			var got []string
			for _, f := range versions.LostFiles(steps[i].state, chunk.GetDigest()) {
				got = append(got, f.Path)
			}
			if !slices.Equal(got, steps[i].want) {
				t.Errorf("%s, cached: %t: %q", steps[i].name, versions != nil, got)
			}
			// With one voter, the lost files are the unreplicated ones. A second voter without any file leaves no majority.
			files := []model.DataFile{model.DataFile(rivers), model.DataFile(roads)}
			alone := versions.UnreplicatedFiles(steps[i].state, []string{"a"}, files)
			if len(alone) != len(steps[i].want) || alone[roads.SHA256] != slices.Contains(steps[i].want, "roads") {
				t.Errorf("I20: %s, cached: %t: %v are not replicated", steps[i].name, versions != nil, alone)
			}
			if i == 2 && len(versions.UnreplicatedFiles(steps[i].state, []string{"a", "b"}, files)) != len(files) {
				t.Errorf("I20: %s, cached: %t: one of two voters is a majority", steps[i].name, versions != nil)
			}
		}
	}
}
