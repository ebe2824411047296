package admin

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// driftTime limits the time for which CheckDrift waits for the nodes. The inspection on each node has a shorter limit.
const driftTime = 15 * time.Second

// CheckDrift has every member of the cluster compare what it serves, its files and its live data sources with what is
// deployed.
func (s *environments) CheckDrift(ctx context.Context, r *pb.CheckDriftRequest) (*pb.CheckDriftResponse, error) {
	var c check
	c.name("environment", r.GetEnvironment())
	if err := c.err(); err != nil {
		return nil, err
	}
	if _, err := s.mayRead(ctx, r.GetEnvironment()); err != nil {
		return nil, err
	}
	if err := s.catchUpForDrift(ctx); err != nil {
		return nil, err
	}
	if _, err := findEnvironment(s.Store.State(), r.GetEnvironment()); err != nil {
		return nil, err
	}
	nodes, rows := s.inspectDrift(ctx, r.GetEnvironment())
	state := s.Store.State()
	e, err := findEnvironment(state, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	return &pb.CheckDriftResponse{Environment: environmentMessage(state, e, s.Versions), AppliedIndex: state.Index(), Nodes: nodes, Rows: rows}, nil
}

// catchUpForDrift makes this node's state current, or it would blame the nodes that are ahead of it. Without a quorum
// nothing is deployed, and drift is checked against the state that this node has.
func (c *core) catchUpForDrift(ctx context.Context) error {
	if !c.Membership.Status().HasQuorum {
		return c.checkDisk()
	}
	_, err := c.read(ctx, pb.Consistency_CONSISTENCY_LINEARIZABLE)
	return err
}

// inspectDrift queries all nodes concurrently. A node that does not respond is listed with the error. Only the leader
// reports on rows.
func (c *core) inspectDrift(ctx context.Context, environment string) ([]*pb.NodeDrift, *pb.RowReport) {
	if c.Nodes == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, driftTime)
	defer cancel()
	servers := c.Membership.Status().Servers
	messages := make([]*pb.NodeDrift, len(servers))
	files := make([]map[string]string, len(servers))
	rows := make([]*pb.RowReport, len(servers))
	var calls sync.WaitGroup
	for i, server := range servers {
		calls.Go(func() {
			response, err := c.Nodes.InspectDrift(ctx, server.ID, environment)
			if err != nil {
				c.Logger.Debug("node did not say whether it drifted", "node_id", server.ID, "environment", environment, "error", err)
				messages[i] = &pb.NodeDrift{NodeId: server.ID, Error: err.Error()}
				return
			}
			messages[i] = &pb.NodeDrift{
				NodeId: server.ID, ActivationIndex: response.GetActivationIndex(), Digest: response.GetDigest(), Findings: response.GetFindings(),
			}
			files[i] = response.GetDataFiles()
			rows[i] = response.GetRows()
		})
	}
	calls.Wait()
	compareFiles(messages, files)
	slices.SortFunc(messages, func(a, b *pb.NodeDrift) int { return cmp.Compare(a.GetNodeId(), b.GetNodeId()) })
	return messages, cmp.Or(rows...)
}
