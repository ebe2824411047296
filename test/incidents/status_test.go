package incidents

import (
	"context"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// statusNode serves the admin API from any state. Status uses none of the embedded interfaces' other methods.
type statusNode struct {
	admin.Proposer
	admin.Store
	admin.Membership
	t     *testing.T
	state atomic.Pointer[fsm.State]
	conn  *grpc.ClientConn
}

func (n *statusNode) State() *fsm.State { return n.state.Load() }

func (n *statusNode) Linearize(context.Context) (*fsm.State, error) { return n.State(), nil }

func (*statusNode) Status() admin.Status {
	return admin.Status{NodeID: node, LeaderID: node, HasQuorum: true, Servers: []admin.RaftServer{{ID: node, Voter: true}}}
}

func newStatusNode(t *testing.T) *statusNode {
	n := &statusNode{t: t}
	n.state.Store(fsm.New())
	server := must(admin.New(admin.Config{
		Proposer: n, Reader: n, Store: n, Membership: n, Logger: slog.New(slog.DiscardHandler),
		Classify: func(error) admin.Failure { return admin.Internal }, Versions: planning.NewVersions(nil),
		Data: admintest.NewData(t), HolderGuard: admintest.Guards{}, DiskGuard: admintest.Guards{},
	}))
	listener := bufconn.Listen(1 << 16)
	go func() { _ = server.Serve(listener) }()
	conn := must(grpc.NewClient("passthrough:///node", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) })))
	t.Cleanup(func() {
		_ = conn.Close()
		server.Drain(t.Context())
	})
	n.conn = conn
	return n
}

// commitState returns what `honua environment wait` is told about a commit.
func (n *statusNode) commitState(i *incident, c *commit) pb.CommitState {
	n.state.Store(i.state)
	request := &pb.WaitForCommitRequest{Environment: production, Commit: c.id, Timeout: durationpb.New(0)}
	return must(pb.NewCommitServiceClient(n.conn).WaitForCommit(n.t.Context(), request)).GetState()
}

// advice returns the entries of `honua status` that need attention. It checks the rollbacks that any entry suggests, and
// that each pause is listed.
func (n *statusNode) advice(i *incident) (text string) {
	n.state.Store(i.state)
	status := must(pb.NewClusterServiceClient(n.conn).GetStatus(n.t.Context(), &pb.GetStatusRequest{}))
	for _, entry := range status.GetAttention().GetEntries() {
		if match := advisedTarget.FindStringSubmatch(entry.GetRemedy()); match != nil {
			v := i.commitOf(match[1]).version
			repeatsRequest := entry.GetCode() == "rollback_failed" && v == i.named
			expect(!i.condemned(v) || repeatsRequest, "status recommends %s, which was rolled back", v)
		}
		if !entry.GetInformational() {
			text += entry.GetCode() + ": " + entry.GetMessage() + ": " + entry.GetRemedy() + "\n"
		}
	}
	for _, owner := range i.paused {
		expect(strings.Contains(text, "by "+owner), "status does not list the pause of %s: %s", owner, text)
	}
	return text
}

// followAdvice ends an incident: doing what status says must get the head served, with nothing left waiting.
func (n *statusNode) followAdvice(i *incident) {
	i.steps = append(slices.Clip(i.steps), "and then")
	if i.stalled {
		i.take("stall")
	}
	if i.head.version.flaw != "" {
		i.take("commit")
	}
	for range 10 {
		advice := n.advice(i)
		switch {
		case i.awaitsRollbackApproval():
			i.take("approve")
		case strings.Contains(advice, "rollback_undone"):
			expect(i.restored.has(i.served), "%s was not rolled back, and status says %s", i.served, advice)
			i.take("lift")
		case i.served == i.head.version:
			expect(len(i.env().Waiting) == 0, "the head is served, and a deployment waits")
			expect(!strings.Contains(advice, "--lift-hold"), "the head is served, and status says %s", advice)
			return
		case strings.Contains(advice, "honua environment resume production"):
			if i.paused.has(onCall) {
				i.take("pause")
			} else {
				i.take("job-resume")
			}
		case strings.Contains(advice, "honua environment sync production --lift-hold"):
			i.take("lift")
		default:
			expect(i.take("approve"), "readers get %s instead of %s, and status says only %q", i.served, i.head.version, advice)
		}
	}
	expect(false, "the advice of status does not get %s served", i.head.version)
}
