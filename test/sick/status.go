//go:build linux

package sick

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// startAdvice is in the remedy for a node that is down.
const startAdvice = "start it"

// link is the way from one node to a port of another, in the words of the API.
type link struct{ from, to, port string }

var portNumbers = map[string]int{"raft": harness.RaftPort, "grpc": harness.GRPCPort}

// checkStatus compares the status of each sound node with the firewall's rules.
func (s *Site) checkStatus() error {
	for _, n := range s.Sound {
		status, err := s.statusOf(n)
		if err == nil {
			err = errors.Join(s.checkLinks(status), s.checkAdvice(status))
		}
		if err != nil {
			return fmt.Errorf("on %s: %w", n.ID, err)
		}
	}
	return nil
}

// checkOperatorStatus checks the advice that the operator gets, whose first address is the sick node.
func (s *Site) checkOperatorStatus() error {
	r := s.run(s.sickFirst(), "status")
	if r.Code != 0 {
		return fmt.Errorf("honua status exited with %d:\n%s%s", r.Code, r.Out, r.Err)
	}
	allHeard := !slices.ContainsFunc(s.sick, func(n sickNode) bool { return !n.has(blocksPorts) })
	if allHeard && strings.Contains(r.Out, startAdvice) {
		return fmt.Errorf("honua status advises starting a running node:\n%s", r.Out)
	}
	return nil
}

// statusOf waits longer than harness.Node.Status, because the node itself waits for its sick peers.
func (s *Site) statusOf(n *harness.Node) (*pb.GetStatusResponse, error) {
	conn, err := n.Conn()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(s.t.Context(), harness.DeployWithin)
	defer cancel()
	return pb.NewClusterServiceClient(conn).GetStatus(ctx, &pb.GetStatusRequest{})
}

// checkLinks expects every blocked link that the cluster uses among the failing links, and no link that works.
func (s *Site) checkLinks(status *pb.GetStatusResponse) error {
	leader := status.GetLeaderId()
	if leader == "" {
		return errors.New("there is no leader")
	}
	var problems []error
	steps := map[link]string{}
	for _, failing := range status.GetFailingLinks() {
		l := link{failing.GetFromId(), failing.GetToId(), failing.GetPort()}
		steps[l] = failing.GetStep()
		if s.predictable(l.from, l.to) && !s.blocked(l) {
			problems = append(problems, fmt.Errorf("a working link is listed as failing: %v", failing))
		}
	}
	for _, n := range s.Others(s.Node(leader)) {
		for _, l := range []link{{leader, n.ID, "raft"}, {leader, n.ID, "grpc"}, {n.ID, leader, "grpc"}} {
			if s.predictable(l.from, l.to) && s.blocked(l) && s.observable(l, status.GetNodeId()) && steps[l] != "connection" {
				problems = append(problems, fmt.Errorf("the failing step of %+v is %q, want connection", l, steps[l]))
			}
		}
	}
	return errors.Join(problems...)
}

// checkAdvice expects that the operator is not told to start a node that its peers hear.
func (s *Site) checkAdvice(status *pb.GetStatusResponse) error {
	for _, entry := range status.GetAttention().GetEntries() {
		advisesStart := entry.GetCode() == "node_down" || strings.Contains(entry.GetRemedy(), startAdvice)
		heard := slices.ContainsFunc(entry.GetNodes(), func(id string) bool { return s.predictable(id) })
		if advisesStart && heard {
			return fmt.Errorf("a running node is reported as down: %v", entry)
		}
	}
	return nil
}

// predictable reports whether the firewall's rules alone decide which links of these nodes work.
func (s *Site) predictable(ids ...string) bool {
	return !slices.ContainsFunc(s.sick, func(n sickNode) bool { return !n.has(blocksPorts) && slices.Contains(ids, n.ID) })
}

func (s *Site) blocked(l link) bool {
	from := s.hostOf(s.Node(l.from))
	to := s.hostOf(s.Node(l.to))
	return slices.ContainsFunc(s.rules, func(r cell.Rule) bool {
		return r.From == from && r.To == to && (r.Port == 0 || r.Port == portNumbers[l.port])
	})
}

// observable reports whether a node can learn that a link fails. Only its source knows, and tells others over gRPC.
func (s *Site) observable(l link, observer string) bool {
	return l.from == observer || slices.ContainsFunc(s.Others(s.Node(l.from)), func(n *harness.Node) bool {
		return !s.blocked(link{l.from, n.ID, "grpc"}) || !s.blocked(link{n.ID, l.from, "grpc"})
	})
}
