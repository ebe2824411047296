package admin

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func dataReference(name string) versioncodec.Reference {
	return versioncodec.Reference{Path: name + ".geojson", SHA256: versioncodec.Digest([]byte(name)), Size: int64(len(name))}
}

// commitData records a commit with data files that n1 holds, and returns the deployment.
func (a *api) commitData(t *testing.T, environment, word string, names ...string) string {
	t.Helper()
	a.node.Advance(time.Second)
	listed := []versioncodec.File{{Path: "metadata.json", Content: []byte(word)}}
	var references []versioncodec.Reference
	var hashes []string
	for _, name := range names {
		r := dataReference(name)
		listed = append(listed, r.File())
		references = append(references, r)
		hashes = append(hashes, r.SHA256)
	}
	encoded := must(versioncodec.Encode(listed))(t)
	digest := versioncodec.Digest(encoded)
	index := a.node.Lead(fsm.ReserveData(environment, digest, admintest.Commit(word), references)[0]).Index
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{NodeId: "n1", Incarnation: "i1", Index: index, Held: hashes}}})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest[:8], Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	return a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: environment, ExpectedSequence: a.node.Environment(environment).Sequence, IdStem: environment + epoch.Add(time.Duration(len(word))*time.Second).Format("-20060102-150405"),
		Commit: admintest.Commit(word), Digest: digest, Branch: "main", CommittedAtMs: int64(len(word)), Voters: []string{"n1"},
	}}}).DeploymentID
}

func TestDataFilesAreListedWithTheirFirstCommit(t *testing.T) {
	a := serve(t)
	a.commitData(t, "production", "first", "roads")
	second := a.commitData(t, "development", "second", "roads", "rivers")
	a.deploy(second)
	a.deploy(a.commitData(t, "development", "the third", "roads"))
	client := pb.NewDataServiceClient(a.conn)
	list := func() (*pb.ListDataFilesResponse, map[string]*pb.DataFile) {
		response := must(client.ListDataFiles(t.Context(), &pb.ListDataFilesRequest{}))(t)
		byPath := map[string]*pb.DataFile{}
		for _, f := range response.GetFiles() {
			byPath[f.GetPath()] = f
		}
		return response, byPath
	}
	response, listed := list()
	prototest.Has(t, response, `bytes: 11 max_bytes: %d`, 512<<20)
	prototest.Has(t, listed["roads.geojson"], `nodes: "n1" contents: 3 commit: %q committed_at_ms: 5 environments: ["development", "production"]`, admintest.Commit("first"))
	prototest.Has(t, listed["rivers.geojson"], `nodes: "n1" contents: 1 commit: %q committed_at_ms: 6 environments: "development"`, admintest.Commit("second"))

	for name, unknown := range map[string]bool{"rivers": false, "never committed": true} {
		removed := must(client.RemoveDataFile(t.Context(), &pb.RemoveDataFileRequest{Sha256: dataReference(name).SHA256, Reason: "private"}))(t)
		if removed.GetUnknown() != unknown {
			t.Errorf("%s: %v", name, removed)
		}
	}
	response, _ = list()
	prototest.Has(t, response, `bytes: 5`)
	warnings := environmentMessage(a.state(), a.node.Environment("development"), planning.NewVersions(nil)).GetDataWarnings()
	if len(warnings) != 0 { // a version whose data an operator removed is not lost
		t.Errorf("%q", warnings)
	}
}

func TestStatusReportsALostFileThatNoEnvironmentServes(t *testing.T) {
	a := serve(t)
	for _, version := range []struct{ word, file string }{{"first", "roads"}, {"second", "rivers"}, {"the third", "rails"}} {
		a.deploy(a.commitData(t, "development", version.word, version.file))
	}
	lose := func(name string) {
		a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
			NodeId: "n1", Incarnation: "i1", Index: a.state().Index(), Missing: []string{dataReference(name).SHA256},
		}}})
	}
	lose("rivers") // it has an entry of its own, as the target of a rollback
	if entry := a.entry(t, "data_lost"); entry != nil {
		t.Errorf("a second entry: %v", entry)
	}
	lose("roads")
	prototest.Has(t, a.entry(t, "data_lost"), `message: "backups are incomplete, because no node has an intact copy of the data file roads.geojson"`)
}
