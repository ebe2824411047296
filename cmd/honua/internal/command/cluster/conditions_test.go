package cluster

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"slices"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/api/web"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// consequences are what each consumer makes of the condition of the node n3.
type consequences struct {
	voterReady, replicaReady bool
	// status is the code of its entry.
	status string
	// awaited means that `environment wait` waits for it.
	awaited bool
	// restartable and blocksOthers are about rolling restarts of this node, and of another one.
	restartable, blocksOthers bool
	delaysStaging             bool
}

// The readiness check, the admin API, the rolling restart and the leader must agree on each condition of a node
// (I14, I23, I26).
func TestEveryConsumerAgreesOnEveryNodeCondition(t *testing.T) {
	for condition, want := range map[string]consequences{
		"current":         {voterReady: true, replicaReady: true, restartable: true, delaysStaging: true},
		"catching_up":     {voterReady: true, status: "node_behind", awaited: true, restartable: true},
		"short_of_disk":   {voterReady: true, status: "node_disk", awaited: true, restartable: true},
		"short_of_memory": {voterReady: true, status: "node_memory", awaited: true, restartable: true},
		"cut_off":         {voterReady: true, replicaReady: true, status: "node_down", restartable: true, blocksOthers: true},
		"removed":         {},
	} {
		t.Run(condition, func(t *testing.T) {
			c := newConditionCluster(t, condition)
			conn := c.serve(t)
			status, err := pb.NewClusterServiceClient(conn).GetStatus(t.Context(), &pb.GetStatusRequest{})
			if err != nil {
				t.Fatal(err)
			}
			waiting, err := pb.NewEnvironmentServiceClient(conn).GetEnvironment(t.Context(), &pb.GetEnvironmentRequest{
				Name: development, ReplicasBehindActivation: 2, Consistency: pb.Consistency_CONSISTENCY_STALE,
			})
			if err != nil {
				t.Fatal(err)
			}
			shown := view.NewClusterStatus(status)
			if server := serverOf(shown, "n3"); condition != "removed" && server.Condition != condition {
				t.Errorf("status shows the condition %q", server.Condition)
			}
			got := consequences{
				voterReady:    c.ready(nil),
				replicaReady:  c.ready(&web.Replica{DefaultEnvironment: development, LayersChecked: true}),
				awaited:       slices.Contains(waiting.GetVotersBehind(), "n3"),
				restartable:   mayRestart(status, "n3"),
				blocksOthers:  !mayRestart(status, "n2"),
				delaysStaging: c.delaysStaging(),
			}
			for _, entry := range status.GetAttention().GetEntries() {
				if entry.GetSubject() == "n3" {
					got.status += entry.GetCode()
				}
			}
			if got != want {
				t.Errorf("\ngot  %+v\nwant %+v", got, want)
			}
		})
	}
}

func mayRestart(status *pb.GetStatusResponse, node string) bool {
	verdict := newObservation(status, nil).Check(node)
	return verdict.OK() || verdict.Reason == stopcheck.TooFewVoters
}

const development = "development"

// conditionCluster has three voters. n3 was skipped by the second activation, and is in some condition now.
type conditionCluster struct {
	*admintest.Node
	admin.Proposer
	admin.Reader
	admin.Membership
	admin.Inspector

	condition string
	voters    []string
	// served is the activation that n3 serves.
	served  uint64
	replica *web.Replica
}

func newConditionCluster(t *testing.T, condition string) *conditionCluster {
	c := &conditionCluster{Node: admintest.New(t), condition: condition, voters: []string{"n1", "n2", "n3"}, served: 1}
	for _, id := range c.voters[1:] {
		c.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: "i1", Voter: true}}})
	}
	c.deploy("roads", &leader.Answer{Incarnation: "i1", Accepted: true})
	c.deploy("rivers", &leader.Answer{Incarnation: "i1", Abstained: true})
	report := &pb.ObserveNode{NodeId: "n3", Incarnation: "i1", Available: condition != "cut_off"}
	if condition == "current" {
		c.served = 2
		digest := c.Environment(development).Active.Digest
		report.Serves = []*pb.ServedValue{{Environment: development, Epoch: 1, ActivationIndex: 2, Digest: digest, Healthy: true}}
	}
	c.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: report}})
	if condition == "removed" {
		c.Lead(&pb.Payload{Command: &pb.Payload_ForgetNode{ForgetNode: &pb.ForgetNode{NodeId: "n3"}}})
		c.voters = c.voters[:2]
	}
	return c
}

// deploy runs the leader's control loop for a new commit until it would have to wait, and returns the deployment's state.
// third is the response of n3, or nil if n3 does not respond.
func (c *conditionCluster) deploy(word string, third *leader.Answer) fsm.DeploymentState {
	id := c.Create(development, word)
	begin := &pb.BeginStaging{Environment: development, ExpectedSequence: c.Environment(development).Sequence, DeploymentId: id, Voters: c.voters}
	for n := range c.State().Nodes() {
		if n.Available {
			begin.Participants = append(begin.Participants, &pb.ParticipantValue{NodeId: n.ID, Incarnation: n.Incarnation})
		}
	}
	c.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: begin}})
	answers := map[leader.Question]leader.Answer{}
	for range 10 {
		decided := leader.Decide(leader.Inputs{State: c.State(), Now: c.State().Now(), ClockTrusted: true, Voters: c.voters, Answers: answers})
		for _, q := range decided.Questions {
			if q.Node != "n3" {
				answers[q] = leader.Answer{Incarnation: "i1", Accepted: true}
			} else if third != nil {
				answers[q] = *third
			}
		}
		for _, proposal := range decided.Proposals {
			c.Lead(proposal.Payload)
		}
	}
	return c.State().Deployment(id).State
}

func (c *conditionCluster) delaysStaging() bool { return c.deploy("lakes", nil) != fsm.Completed }

// serve starts the admin API of n1.
func (c *conditionCluster) serve(t *testing.T) *grpc.ClientConn {
	server, err := admin.New(admin.Config{
		Proposer: c, Reader: c, Store: c.Store(), Membership: c, Nodes: c, Logger: slog.New(slog.DiscardHandler),
		Data: admintest.NewData(t), HolderGuard: admintest.Guards{}, DiskGuard: admintest.Guards{},
		PeerReports: &peerreport.Table{Replication: c.replication},
		Classify:    func(error) admin.Failure { return "" }, Now: func() time.Time { return admintest.Epoch },
	})
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	conn, err := grpc.NewClient(listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		conn.Close()
		server.Drain(t.Context())
		_ = wait.Receive(t, served) // the calls have shown that it served
	})
	return conn
}

// replication is the leader's report on its followers.
func (c *conditionCluster) replication(context.Context, stopcheck.Evidence) (members []stopcheck.Member, _ error) {
	for _, id := range c.voters {
		member := stopcheck.Member{ID: id, Voter: true, Replication: stopcheck.Current}
		if id == "n3" && c.condition == "cut_off" {
			member.Replication = stopcheck.Silent
		}
		members = append(members, member)
	}
	return members, nil
}

// Status implements admin.Membership.
func (c *conditionCluster) Status() admin.Status {
	status := admin.Status{NodeID: "n1", LeaderID: "n1", HasQuorum: true}
	for _, id := range c.voters {
		status.Servers = append(status.Servers, admin.RaftServer{ID: id, Voter: true})
	}
	return status
}

// NodeStatus implements admin.Inspector.
func (c *conditionCluster) NodeStatus(_ context.Context, id string) (*pb.GetNodeStatusResponse, error) {
	status := &pb.GetNodeStatusResponse{NodeId: id, Incarnation: "i1", StartedMs: 1, NowMs: admintest.Epoch.UnixMilli()}
	switch {
	case id != "n3":
	case c.condition == "cut_off":
		return nil, errors.New("no route")
	case c.condition == "short_of_disk", c.condition == "short_of_memory":
		status.Shortages = map[string]string{development: c.condition}
	}
	return status, nil
}

// ready returns the readiness of n3 an hour after the last activation. The methods below implement web.Node for it.
func (c *conditionCluster) ready(replica *web.Replica) bool {
	c.replica = replica
	return web.NewHealth(c, func() time.Time { return admintest.Epoch.Add(time.Hour) }).Ready()
}

func (c *conditionCluster) State() *fsm.State  { return c.Store().State() }
func (c *conditionCluster) Drift() []web.Drift { return nil }

func (c *conditionCluster) Serving() []web.Served {
	return []web.Served{{Environment: development, Epoch: 1, Index: c.served, Digest: "served"}}
}

func (c *conditionCluster) Contact() web.Contact {
	removed := c.condition == "removed"
	connected := !removed && c.condition != "cut_off"
	return web.Contact{NodeID: "n3", LeaderID: "n1", HasQuorum: connected, CaughtUp: true, Removed: removed, Replica: c.replica}
}
