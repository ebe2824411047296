package admin

import (
	"context"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// refusingGuard refuses every removal that is not forced.
type refusingGuard struct{}

func (refusingGuard) RemoveUnlessLastHolder(context.Context, *pb.Caller, string) (uint64, error) {
	return 0, errOverloaded
}

func TestOnlyForceSkipsTheLeadersCheckOfHolders(t *testing.T) {
	a := serve(t, func(c *Config) { c.HolderGuard = refusingGuard{} })
	for _, force := range []bool{false, true} {
		if _, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "n2", Force: force}); (err == nil) != force {
			t.Errorf("force %t: %v", force, err)
		}
	}
}

func TestLastHolderOfDataIsRemovedOnlyByForce(t *testing.T) {
	a := serve(t)
	a.deploy(a.commitData(t, "development", "first", "roads"))
	remove := func(id string) error {
		_, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: id})
		return err
	}
	if err := remove("n1"); err != nil {
		t.Errorf("about the last voter the cluster decides: %v", err)
	}
	a.node.status.Servers = append(a.node.status.Servers, RaftServer{ID: "n2", Voter: true})
	if refused := wantCode(t, remove("n1"), codes.FailedPrecondition, "LAST_HOLDER"); !strings.HasPrefix(refused.message, "only node n1 has roads.geojson:") {
		t.Error(refused.message)
	}
	if err := remove("n2"); err != nil {
		t.Error(err)
	}
}

func TestActiveDataThatAreMissingAreNamed(t *testing.T) {
	a := serve(t)
	a.deploy(a.commitData(t, "development", "first", "roads", "rivers", "lakes"))
	roads := dataReference("roads").SHA256
	rivers := dataReference("rivers").SHA256
	a.state().DataFile(roads).Copies = nil
	a.state().DataFile(rivers).RemovedAtMs = 1
	want := []string{
		"development: no node has the data file roads.geojson; copy it to data/" + roads + " in the data directory of one node",
		"development: the data file rivers.geojson (" + rivers + ") was removed, and its layers answer 503; commit another version",
	}
	if got := slices.Sorted(slices.Values(missingData(a.state()))); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestEveryNodeHoldsACompleteFileOfTheLog(t *testing.T) {
	state := serve(t).state()
	for _, test := range []struct {
		file fsm.DataFile
		want []string
	}{{fsm.DataFile{Size: 5, Received: 5}, []string{"n1"}}, {fsm.DataFile{Size: 5, Received: 4}, nil}, {fsm.DataFile{Size: 5, Received: 5, Detached: true}, nil}} {
		if got := holdersOf(state, &test.file); !slices.Equal(got, test.want) {
			t.Errorf("%+v: %q", test.file, got)
		}
	}
}
