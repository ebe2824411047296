package admin

import (
	"maps"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A file that was committed beside layers without a path is a part of the whole version. Its removal takes the version with
// it, and the response names every node that still has the file, does not know of the removal, or does not respond.
func TestRemovalOfAWholeFile(t *testing.T) {
	nodes := inspected{"n1": {}, "n2": {}, "n3": {AppliedIndex: 1}}
	a := serve(t, func(c *Config) { c.Nodes = nodes })
	a.node.status.Servers = []RaftServer{{ID: "n1", Voter: true}, {ID: "n2", Voter: true}, {ID: "n3", Voter: true}, {ID: "n4"}}
	private := files("Roads", "a.geojson")
	private["environments/development/data/names.geojson"] = "names"
	a.deploy(a.commit(t, strings.Repeat("01", 20), private))
	digest := a.node.Environment("development").Active.Digest
	service := pb.NewDataServiceClient(a.conn)
	request := &pb.RemoveDataFileRequest{Sha256: versioncodec.Digest([]byte("names")), Reason: "personal data"}
	if _, err := service.RemoveDataFile(t.Context(), request); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("the content with the file is active: %v", err)
	}
	a.deploy(a.commit(t, strings.Repeat("02", 20), files("All roads", "a.geojson")))
	if list, err := service.ListDataFiles(t.Context(), &pb.ListDataFilesRequest{}); err != nil || len(list.GetRemains()) > 0 {
		t.Errorf("nothing was removed yet: %v, %v", list, err)
	}
	removed, err := service.RemoveDataFile(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	if a.node.Store().State().Version(digest) != nil {
		t.Error("the content with the file is still there")
	}
	nodes["n1"].AppliedIndex = removed.GetAppliedIndex()
	nodes["n2"].AppliedIndex = removed.GetAppliedIndex()
	nodes["n2"].RemovedData = []string{"the log"}
	list, err := service.ListDataFiles(t.Context(), &pb.ListDataFilesRequest{})
	if err != nil {
		t.Fatal(err)
	}
	said := map[string]string{}
	for _, r := range list.GetRemains() {
		said[r.GetNodeId()] = strings.Join(r.GetPlaces(), ", ") + r.GetError()
	}
	if want := map[string]string{"n2": "the log", "n3": notRemovedYet, "n4": "it does not answer"}; !maps.Equal(said, want) {
		t.Errorf("still there: %v", said)
	}
}
