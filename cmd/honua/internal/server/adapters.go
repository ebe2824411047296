package server

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// leaderTask runs the leader's control loop while this node leads.
type leaderTask struct{ server *Server }

func (t *leaderTask) Lead(ctx context.Context, term cluster.Term) error {
	t.server.group.lead(time.Now())
	var messages sync.WaitGroup
	defer messages.Wait()
	messages.Go(func() { t.server.notifier.Lead(ctx, term.Number) })
	messages.Go(func() { t.server.keepSessionKey(ctx, term.Number) })
	return t.server.leader.Lead(ctx, term.Number)
}

// inspectRows lets the node's control loop call the leader's control loop, which is created after it.
func (srv *Server) inspectRows(ctx context.Context, environment string) *pb.RowReport {
	return srv.leader.InspectRows(ctx, environment)
}

// lastCaptureRead is like inspectRows.
func (srv *Server) lastCaptureRead(environment, table string) time.Time {
	return srv.leader.LastCaptureRead(environment, table)
}

// proposer gives the leader's control loop access to the cluster.
type proposer struct{ cluster *cluster.Node }

func (p proposer) Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	return p.cluster.Propose(ctx, cluster.Command{Term: term, Payload: payload, Awaited: leader.Awaited(payload)})
}

// callers gives the admin API access to the cluster.
type callers struct{ cluster *cluster.Node }

func (c callers) Propose(ctx context.Context, requestID string, issuedAt int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error) {
	if err := c.cluster.Aside(); err != nil { // the caller can ask another node at once
		return fsm.Result{}, err
	}
	return c.cluster.Propose(ctx, cluster.Command{RequestID: requestID, IssuedAt: issuedAt, Caller: caller, Payload: payload})
}

// group tells the leader's control loop which nodes belong to the cluster.
type group struct {
	mu      sync.Mutex
	cluster *cluster.Node
	since   time.Time
}

func (g *group) bind(c *cluster.Node) { g.cluster = c }

// lead records when this node began to lead, because it cannot know of any silence before that.
func (g *group) lead(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.since = now
}

// Voters returns the ids of the voters, sorted.
func (g *group) Voters() []string { return g.ids(true) }

// Members returns the ids of all servers, sorted.
func (g *group) Members() []string { return g.ids(false) }

func (g *group) ids(votersOnly bool) []string {
	var ids []string
	for _, s := range g.cluster.Status().Servers {
		if s.Voter || !votersOnly {
			ids = append(ids, s.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// Silence returns how long raft has not heard from a server. A previous leader whose process has exited exceeds every
// timeout, so that a running deployment does not wait for it.
func (g *group) Silence(id string) time.Duration {
	if id == g.cluster.NodeID() {
		return 0
	}
	if g.cluster.Exited(id) {
		return math.MaxInt64
	}
	g.mu.Lock()
	since := g.since
	g.mu.Unlock()
	if last := g.cluster.LastContact(id); last.After(since) {
		since = last
	}
	return time.Since(since)
}

// nodes connects to the node halves of all members. It calls this node's own half without a connection.
type nodes struct {
	cluster *cluster.Node
	self    string
	local   *node.Node
}

// Node returns a client of a member's control loop.
func (n *nodes) Node(id string) (pb.NodeServiceClient, error) {
	if id == n.self {
		return localNode{n.local}, nil
	}
	conn, err := n.cluster.Conn(id)
	if err != nil {
		return nil, err
	}
	return pb.NewNodeServiceClient(conn), nil
}

// NodeStatus asks a member for its status.
func (n *nodes) NodeStatus(ctx context.Context, id string) (*pb.GetNodeStatusResponse, error) {
	if err := n.cluster.Aside(); err != nil && id == n.self {
		return nil, admin.AsideError(cluster.AsideReason(err))
	}
	client, err := n.Node(id)
	if err != nil {
		return nil, err
	}
	answer, err := client.GetNodeStatus(ctx, &pb.GetNodeStatusRequest{IncludeLeaderChanges: true})
	if reason := cluster.AsideReason(err); reason != "" {
		return nil, admin.AsideError(reason)
	}
	return answer, err
}

// InspectDrift asks a member to look for drift.
func (n *nodes) InspectDrift(ctx context.Context, id, environment string) (*pb.InspectDriftResponse, error) {
	client, err := n.Node(id)
	if err != nil {
		return nil, err
	}
	return client.InspectDrift(ctx, &pb.InspectDriftRequest{Environment: environment})
}

// localNode calls this node's control loop as if it were a remote one.
type localNode struct{ node *node.Node }

func (l localNode) Stage(ctx context.Context, in *pb.StageRequest, _ ...grpc.CallOption) (*pb.StageResponse, error) {
	return l.node.Stage(ctx, in)
}

func (l localNode) Verify(ctx context.Context, in *pb.VerifyRequest, _ ...grpc.CallOption) (*pb.VerifyResponse, error) {
	return l.node.Verify(ctx, in)
}

func (l localNode) GetNodeStatus(ctx context.Context, in *pb.GetNodeStatusRequest, _ ...grpc.CallOption) (*pb.GetNodeStatusResponse, error) {
	return l.node.GetNodeStatus(ctx, in)
}

func (l localNode) InspectDrift(ctx context.Context, in *pb.InspectDriftRequest, _ ...grpc.CallOption) (*pb.InspectDriftResponse, error) {
	return l.node.InspectDrift(ctx, in)
}

// membership lets the admin API change the members of the cluster.
type membership struct{ *cluster.Node }

// Status returns the cluster as this node sees it, in the types of the admin API.
func (m *membership) Status() admin.Status {
	s := m.Node.Status()
	status := admin.Status{
		NodeID: s.NodeID, ClusterID: s.ClusterID, LeaderID: s.LeaderID, LeaderAddress: s.LeaderGRPC, Term: s.Term,
		AppliedIndex: s.AppliedIndex, CommitIndex: s.CommitIndex, HasQuorum: s.HasQuorum, Halted: s.Fatal, WaitsFor: s.WaitsFor,
		Removed: s.State == cluster.StateRemoved, LeaderChanges: s.LeaderChanges.Changes(),
	}
	for _, server := range s.Servers {
		status.Servers = append(status.Servers, admin.RaftServer{ID: server.ID, RaftAddress: server.Address, Voter: server.Voter})
	}
	return status
}

// Members returns the nodes that gossip knows, in the types of the admin API.
func (m *membership) Members() []admin.Member {
	var members []admin.Member
	for _, x := range m.Node.Members() {
		members = append(members, admin.Member{
			ID: x.ID, Address: x.Gossip, Status: memberStatus(x.Status), RaftAddress: x.Raft,
			GRPCAddress: x.GRPC, HTTPAddress: x.HTTP, Voter: x.Voter, Version: x.Version,
		})
	}
	return members
}

// Add tells a running node about this cluster, so that it asks to be admitted,
// and waits until it is a member.
func (m *membership) Add(ctx context.Context, address string) (string, uint64, error) {
	return m.Invite(ctx, address)
}

// gossipKeys lets the admin API change the gossip keys of all nodes.
type gossipKeys struct{ cluster *cluster.Node }

// List returns the keys of all nodes.
func (g *gossipKeys) List(ctx context.Context) []admin.NodeKeys {
	return shownKeys(g.cluster.GossipKeys(ctx))
}

// Change makes one step of a rotation.
func (g *gossipKeys) Change(ctx context.Context, operation string, key []byte, fingerprint string) ([]admin.NodeKeys, error) {
	nodes, err := g.cluster.ChangeGossipKey(ctx, cluster.KeyChange{Operation: cluster.KeyOperation(operation), Key: key, Fingerprint: fingerprint})
	return shownKeys(nodes), err
}

func shownKeys(nodes []cluster.NodeKeys) []admin.NodeKeys {
	shown := make([]admin.NodeKeys, len(nodes))
	for i, n := range nodes {
		shown[i] = admin.NodeKeys{NodeID: n.NodeID, Primary: n.Primary, Keys: n.All}
		if n.Err != nil {
			shown[i].Problem = n.Err.Error()
		}
	}
	return shown
}

func memberStatus(s cluster.MemberStatus) string {
	if s == cluster.MemberFailed {
		return "dead"
	}
	return string(s)
}
