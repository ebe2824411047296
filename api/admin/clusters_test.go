package admin

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

// inspected has the responses of other nodes.
type inspected map[string]*pb.GetNodeStatusResponse

func (i inspected) NodeStatus(_ context.Context, id string) (*pb.GetNodeStatusResponse, error) {
	if response := i[id]; response != nil {
		return response, nil
	}
	return nil, errors.New("connection refused")
}

func (i inspected) InspectDrift(_ context.Context, id, environment string) (*pb.InspectDriftResponse, error) {
	if i[id] == nil {
		return nil, errors.New("connection refused")
	}
	return &pb.InspectDriftResponse{NodeId: id, ActivationIndex: 1, Digest: "d-" + environment, Findings: []*pb.DriftFinding{
		{Kind: "source", Object: "roads", Message: "the table is gone"},
	}}, nil
}

func TestStatusOfTheCluster(t *testing.T) {
	nodes := inspected{"n2": {NodeId: "n2", Incarnation: "i2", Version: "v2", AppliedIndex: 7, StateHash: []byte{0xab}}}
	a := serve(t, func(c *Config) { c.Nodes = nodes })
	a.node.Deploy("roads")
	for _, id := range []string{"n2", "n3"} {
		a.node.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: "i2", Voter: true}}})
	}
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n3", Incarnation: "i2"}}})
	a.node.status.Servers = []RaftServer{{ID: "n1", Voter: true}, {ID: "n2", Voter: true}, {ID: "n3", Voter: true}, {ID: "n4"}}
	a.node.failWith(errNoLeader) // the call needs no quorum
	response, err := a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if response.GetLeaderId() != "n1" || response.GetNodeId() != "n1" || response.GetQuorum() != 2 || response.GetClusterId() != "c1" || response.GetEpoch() != 1 || response.GetSettingsDigest() != "d1" {
		t.Errorf("%v", response)
	}
	servers := response.GetServers()
	one := servers[0]
	two := servers[1]
	three := servers[2]
	four := servers[3]
	if !one.GetHealthy() || !one.GetLeader() || one.GetAppliedIndex() != response.GetAppliedIndex() || len(one.GetStateHash()) != 64 || one.GetGrpcAddress() != "127.0.0.1:7700" {
		t.Errorf("n1: %v", one)
	}
	if len(one.GetServes()) != 1 || one.GetServes()[0].GetActivationIndex() != 1 {
		t.Errorf("n1 serves %v", one.GetServes())
	}
	if two.GetVersion() != "v2" || two.GetAppliedIndex() != 7 || two.GetStateHash() != "ab" || two.GetHealthy() {
		t.Errorf("n2: %v", two)
	}
	for server, message := range map[*pb.Server]string{
		two: "serves nothing of development", three: "unavailable since", four: "never seen",
	} {
		if !strings.Contains(strings.Join(server.GetNotices(), "; "), message) {
			t.Errorf("%s: notices %v do not say %q", server.GetId(), server.GetNotices(), message)
		}
	}
	if !strings.Contains(three.GetNotices()[0], "did not answer n1") {
		t.Errorf("n3: %v", three.GetNotices())
	}
	_, err = a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE})
	wantCode(t, err, codes.Unavailable, "NO_QUORUM")
}

// A node that only serves what it has is not reported as gone, and nobody is told to remove it.
func TestStatusOfADegradedNode(t *testing.T) {
	a := serve(t, func(c *Config) { c.Nodes = full{} })
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n2", Incarnation: "i2", Voter: true}}})
	a.node.status.Servers = []RaftServer{{ID: "n1", Voter: true}, {ID: "n2", Voter: true}}
	response, err := a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	two := response.GetServers()[1]
	if said := strings.Join(two.GetNotices(), "; "); two.GetHealthy() || !strings.Contains(said, "no space left on device; make room") || strings.Contains(said, "remove") {
		t.Errorf("n2: %q", said)
	}
}

// full has nodes whose disks are full.
type full struct{ inspected }

func (full) NodeStatus(context.Context, string) (*pb.GetNodeStatusResponse, error) {
	return nil, fmt.Errorf("asking: %w", AsideError("no space left on device"))
}

func TestNoticesOfAMember(t *testing.T) {
	n := newOneNode(t)
	n.Deploy("roads")
	state := n.Store().State()
	tests := []struct {
		name    string
		view    serverView
		message string
	}{
		{"halted", serverView{status: Status{NodeID: "n1", Halted: errors.New("entry 7")}, node: state.Node("n1")}, "entry 7"},
		{"other settings", serverView{node: &fsm.Node{ID: "n1", Available: true, SettingsDigest: "other"}}, "settings file differs"},
		{"behind", serverView{node: &fsm.Node{ID: "n1", Available: true, Serves: []fsm.Served{{Environment: "development", Epoch: 1, Digest: "d", Healthy: true}}}}, "serves activation 0 of development"},
		{"drift", serverView{node: &fsm.Node{ID: "n1", Available: true, Serves: []fsm.Served{{Environment: "development", Epoch: 1, Index: 1, Digest: "d", Message: "cities.geojson is gone"}}}}, "cities.geojson is gone"},
		{"never seen", serverView{status: Status{NodeID: "n2", HasQuorum: true}}, "honua cluster remove n1"},
		{"this node, its log not read", serverView{status: Status{NodeID: "n1"}}, "runs, and reads its Raft log when there is a leader"},
		{"another node, the log not read", serverView{status: Status{NodeID: "n2"}}, "is not known to n2, which reads its Raft log"},
		{"another state", serverView{node: state.Node("n1"), queried: true, response: &pb.GetNodeStatusResponse{StateHashIndex: state.Index(), StateHash: []byte{1}}}, "its state differs"},
	}
	for _, tt := range tests {
		tt.view.member = RaftServer{ID: "n1"}
		tt.view.state = state
		if got := strings.Join(tt.view.notices(), "; "); !strings.Contains(got, tt.message) {
			t.Errorf("%s: %q", tt.name, got)
		}
	}
}

func TestMembership(t *testing.T) {
	a := serve(t)
	members, err := a.clusters.ListMembers(t.Context(), &pb.ListMembersRequest{})
	if err != nil || len(members.GetMembers()) != 1 || members.GetMembers()[0].GetStatus() != "alive" {
		t.Errorf("%v, %v", members, err)
	}
	added, err := a.clusters.AddServer(t.Context(), &pb.AddServerRequest{Address: "10.0.0.2:7702"})
	if err != nil || added.GetAppliedIndex() != 42 || added.GetId() != "n2" || !slices.Equal(a.node.added, []string{"10.0.0.2:7702"}) {
		t.Errorf("%v, %v, %v", added, err, a.node.added)
	}
	removed, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "n2"})
	if err != nil || removed.GetAppliedIndex() != 41 || !slices.Equal(a.node.removed, []string{"n2"}) {
		t.Errorf("%v, %v, %v", removed, err, a.node.removed)
	}
	_, err = a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: unknownNodeID})
	if got := wantCode(t, err, codes.NotFound, "UNKNOWN_NODE"); got.metadata["nearest"] != "n1" || got.metadata["outcome"] != "not_executed" {
		t.Errorf("%v", got.metadata)
	}
}

func TestTransferLeadership(t *testing.T) {
	a := serve(t)
	same, err := a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{Id: "n1"})
	if err != nil || same.GetTerm() != 1 {
		t.Errorf("it leads already: %v, %v", same, err)
	}
	response, err := a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{Id: "n2"})
	if err != nil || response.GetLeaderId() != "n2" || response.GetTerm() != 2 {
		t.Errorf("%v, %v", response, err)
	}
}

// The status names nodes whose settings for people differ from the leader's, or whose clock differs, and says what
// differs.
func TestDifferencesBetweenNodes(t *testing.T) {
	status := Status{NodeID: "n2", LeaderID: "n1"}
	for _, id := range []string{"n1", "n2", "n3", "n4", "n5"} {
		status.Servers = append(status.Servers, RaftServer{ID: id, Voter: true})
	}
	own := func(identities string) map[string]string {
		return map[string]string{"Auth.Identities": identities, "Auth.Oidc": "same", "Auth.Enabled": "yes"}
	}
	responses := map[string]*pb.GetNodeStatusResponse{
		"n1": {OwnSettings: own("a"), NowMs: epoch.UnixMilli()},
		"n2": {OwnSettings: own("a"), NowMs: epoch.Add(time.Hour).UnixMilli()}, // it handles the call
		"n3": {OwnSettings: own("b"), NowMs: epoch.Add(-3 * time.Second).UnixMilli()},
		"n4": {OwnSettings: map[string]string{"Auth.Identities": "b", "Auth.Oidc": "other", "Auth.New": "x"}, NowMs: epoch.Add(2 * time.Second).UnixMilli()},
		"n5": {},
	}
	core := &clusters{core: &core{ClusterTime: func() time.Time { return epoch }}}
	for id, want := range map[string]string{
		"n1": "", "n2": "its clock is 1h0m0s from that of the other voters: let all nodes follow NTP",
		"n3": "its Auth.Identities is not that of n1, so that they let in different people: make the settings files equal, and reload or restart it; " +
			"its clock is -3s from that of the other voters: let all nodes follow NTP",
		"n4": "its Auth.Identities and Auth.Oidc is not that of n1, so that they let in different people: make the settings files equal, and reload or restart it",
		"n5": "", "n6": "",
	} {
		if got := strings.Join(core.comparison(responses, status).differences(id), "; "); got != want {
			t.Errorf("%s: %q, want %q", id, got, want)
		}
	}
	delete(responses, "n1") // without the leader's response, nodes are compared with the one that handles the call
	if got := core.comparison(responses, status).differences("n3"); len(got) != 2 || !strings.Contains(got[0], "not that of n2") {
		t.Errorf("without the leader: %q", got)
	}
	v := serverView{member: RaftServer{ID: "n3"}, node: &fsm.Node{Available: true}, state: newOneNode(t).Store().State(), differs: []string{"its Auth.Oidc is another"}}
	if m := v.message(); m.GetHealthy() || !slices.Contains(m.GetNotices(), "its Auth.Oidc is another") {
		t.Errorf("shown as %v", m)
	}
}

// comparisonOfClocks compares nodes n1, n2 and so on, whose clocks are wrong by the given offsets. n1 handles the call.
func comparisonOfClocks(voters, replicas []time.Duration) comparison {
	status := Status{NodeID: "n1"}
	responses := map[string]*pb.GetNodeStatusResponse{}
	for i, offset := range slices.Concat(voters, replicas) {
		id := fmt.Sprint("n", i+1)
		status.Servers = append(status.Servers, RaftServer{ID: id, Voter: i < len(voters)})
		responses[id] = &pb.GetNodeStatusResponse{NowMs: epoch.Add(offset).UnixMilli()}
	}
	return (&clusters{core: &core{ClusterTime: func() time.Time { return epoch }}}).comparison(responses, status)
}

func TestStatusNamesTheWrongClock(t *testing.T) {
	type offsets = []time.Duration
	for name, test := range map[string]struct {
		voters, replicas offsets
		want             []string
	}{
		"the node that is asked":       {offsets{time.Hour, 0, 0}, nil, []string{"n1"}},
		"another node":                 {offsets{0, -time.Hour, 0}, nil, []string{"n2"}},
		"one of two that is ahead":     {offsets{time.Hour, 0}, nil, []string{"n1"}},
		"one of two that is behind":    {offsets{-time.Hour, 0}, nil, []string{"n1"}},
		"read replicas have no vote":   {offsets{0}, offsets{time.Hour, time.Hour}, []string{"n2", "n3"}},
		"the cluster clock has no say": {offsets{time.Hour, time.Hour, 0}, nil, []string{"n3"}},
	} {
		c := comparisonOfClocks(test.voters, test.replicas)
		named := slices.DeleteFunc(slices.Sorted(maps.Keys(c.responses)), func(id string) bool { return len(c.differences(id)) == 0 })
		if !slices.Equal(named, test.want) {
			t.Errorf("%s: %q are named, want %q", name, named, test.want)
		}
	}
}

// A replicated time that is ahead is named once, with what makes it right. One node whose clock is behind is not a reason.
func TestStatusOfAClusterWhoseTimeIsAhead(t *testing.T) {
	n := newOneNode(t)
	clocks := func(offsets ...time.Duration) comparison {
		return comparisonOfClocks(offsets, nil)
	}
	if got := clocks(time.Unix(600, 0).Sub(epoch)).replicatedTime(n.Store().State()); !strings.Contains(got, "show 1970-01-01") {
		t.Errorf("a server that has booted without the time: %q", got)
	}
	if got := clocks(0, 0, -time.Hour).replicatedTime(n.Store().State()); got != "" {
		t.Errorf("one clock is behind: %q", got)
	}
	n.Advance(30 * 24 * time.Hour)
	n.Deploy("roads")
	for _, c := range []comparison{clocks(), clocks(0, 0, 0), clocks(0, 0, 30*24*time.Hour)} {
		if got := c.replicatedTime(n.Store().State()); !strings.Contains(got, "is 720h0m") || !strings.Contains(got, "automatically") {
			t.Errorf("the time is ahead: %q", got)
		}
	}

	a := serve(t)
	a.node.Advance(30 * 24 * time.Hour)
	a.node.Deploy("roads")
	a.node.status.Servers = []RaftServer{{ID: "n1", Voter: true}, {ID: "n2", Voter: true}}
	response, err := a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	one := response.GetServers()[0].GetWarnings()
	two := response.GetServers()[1].GetWarnings()
	if len(one) != 1 || !strings.Contains(one[0], "the time of the cluster") || len(two) != 0 {
		t.Errorf("n1, which leads: %q, n2: %q", one, two)
	}
}

func TestMembersThatWillVote(t *testing.T) {
	for name, test := range map[string]struct {
		view serverView
		want bool
	}{
		"it keeps up":      {serverView{node: &fsm.Node{Voter: true}, status: Status{HasQuorum: true}}, true},
		"not seen yet":     {serverView{status: Status{HasQuorum: true}}, false},
		"never votes":      {serverView{node: &fsm.Node{}, status: Status{HasQuorum: true}}, false},
		"votes already":    {serverView{node: &fsm.Node{Voter: true}, member: RaftServer{Voter: true}, status: Status{HasQuorum: true}}, false},
		"nobody lets vote": {serverView{node: &fsm.Node{Voter: true}}, false},
	} {
		if test.view.learning() != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

// keyring has one node, which responds with an error.
type keyring struct{ err error }

func (k keyring) List(context.Context) []NodeKeys { return nil }

func (k keyring) Change(context.Context, string, []byte, string) ([]NodeKeys, error) {
	return []NodeKeys{{NodeID: "n1"}}, k.err
}

// A step that some nodes performed is on record. If it cannot be, the step is not reported as done.
func TestStepsOfGossipKeysAreOnRecord(t *testing.T) {
	step := &pb.ChangeGossipKeyRequest{Operation: pb.GossipKeyOperation_GOSSIP_KEY_OPERATION_USE, Fingerprint: "f"}
	for name, test := range map[string]struct {
		err, log error
		code     codes.Code
		reason   string
	}{
		"done":                   {nil, nil, codes.OK, ""},
		"a node fails":           {errUnheardOf, nil, codes.FailedPrecondition, "GOSSIP_KEY"},
		"there is no quorum":     {errNoLeader, nil, codes.Unavailable, "NO_QUORUM"},
		"it cannot be on record": {nil, errNoLeader, codes.Unavailable, "NO_QUORUM"},
	} {
		a := serve(t, func(c *Config) { c.GossipKeys = keyring{test.err} })
		a.node.failWith(test.log)
		_, err := a.clusters.ChangeGossipKey(t.Context(), step)
		if test.code == codes.OK && err == nil {
			continue
		}
		if got := clientErrorOf(t, err); got.code != test.code || got.reason != test.reason {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// Only a node that is not known is explained by the names of the others.
func TestUnknownNodesAreExplained(t *testing.T) {
	a := serve(t)
	a.node.failWith(errUnheardOf)
	_, err := a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "n11"})
	if got := clientErrorOf(t, err); got.code == codes.NotFound {
		t.Errorf("another error: %+v", got)
	}
	a.node.failWith(errUnknownNode)
	_, err = a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{})
	if got := clientErrorOf(t, err); strings.Contains(got.message, `""`) {
		t.Errorf("no node was named: %+v", got)
	}
	_, err = a.clusters.RemoveServer(t.Context(), &pb.RemoveServerRequest{Id: "something-else"})
	if got := clientErrorOf(t, err); got.code != codes.NotFound || strings.Contains(got.message, "nearest") {
		t.Errorf("no name is near: %+v", got)
	}
}

type twoMembers struct{ Membership }

func (twoMembers) Members() []Member {
	return []Member{{ID: "n1"}, {ID: "n2", Address: "g:2", Status: "failed", RaftAddress: "r:2", GRPCAddress: "a:2", HTTPAddress: "h:2", Voter: true, Version: "v2"}}
}

func TestMembersAreListedWhole(t *testing.T) {
	a := serve(t, func(c *Config) { c.Membership = twoMembers{c.Membership} })
	prototest.Equal(t, must(a.clusters.ListMembers(t.Context(), &pb.ListMembersRequest{}))(t), `members { id: "n1" }
		members { id: "n2" address: "g:2" status: "failed" raft_address: "r:2" grpc_address: "a:2" http_address: "h:2" voter: true version: "v2" }`)
}

func TestStatusCombinesTheNodeAndTheState(t *testing.T) {
	a := serve(t, func(c *Config) { c.ConsoleURL = "https://gis.example.org/ui" })
	a.node.status.Term = 7
	a.node.status.WaitsFor = "a leader"
	a.node.status.Servers = append(a.node.status.Servers, RaftServer{ID: "n2", RaftAddress: "r:2"})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n2", Incarnation: "i2", Voter: true, Version: "v2"}}})
	a.state().Node("n2").Format = fsm.FormatVersion
	got := must(a.clusters.GetStatus(t.Context(), &pb.GetStatusRequest{Consistency: pb.Consistency_CONSISTENCY_LINEARIZABLE}))(t)
	prototest.Has(t, got, `term: 7 has_quorum: true format: %d waits_for: "a leader" console_url: "https://gis.example.org/ui"
		servers { id: "n1" raft_address: "127.0.0.1:7701" voter: true healthy: true }
		servers { id: "n2" raft_address: "r:2" version: "v2" incarnation: "i2" format: %[1]d healthy: true }`, fsm.FormatVersion)
	first := got.GetServers()[0].GetWarnings()
	second := got.GetServers()[1].GetWarnings()
	if len(first) != 0 || len(second) != 1 || !strings.Contains(second[0], "has no vote") {
		t.Errorf("the voter has the warnings %q, the new node %q", first, second)
	}
}

func TestTransferToTheLeaderChangesNothing(t *testing.T) {
	a := serve(t)
	prototest.Equal(t, must(a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{Id: "n1"}))(t), `leader_id: "n1" term: 1`)
	a.node.status.LeaderID = ""
	prototest.Equal(t, must(a.clusters.TransferLeadership(t.Context(), &pb.TransferLeadershipRequest{}))(t), `leader_id: "n2" term: 2`)
}

// election goes through these states, one for each call of Status.
type election struct {
	Membership
	states []Status
}

func (e *election) Status() (s Status) {
	s = e.states[0]
	e.states = e.states[1:]
	return s
}

func TestTransferWaitsForALeaderOfALaterTerm(t *testing.T) {
	s := &clusters{core: &core{Membership: &election{states: []Status{{Term: 1, LeaderID: "n1"}, {Term: 2}, {Term: 2, LeaderID: "n3"}}}}}
	synctest.Test(t, func(t *testing.T) {
		if got := s.awaitLeader(t.Context(), 1); got.LeaderID != "n3" {
			t.Errorf("%+v", got)
		}
	})
}
