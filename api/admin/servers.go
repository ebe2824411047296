package admin

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// inspectionTime bounds how long GetStatus waits for the responses of other nodes.
const inspectionTime = 500 * time.Millisecond

// servers describes every member of the raft configuration, by its replicated record and by its own response if it
// gives one. Each message comes with the view that it was built from.
func (s *clusters) servers(ctx context.Context, state *fsm.State, status Status) ([]*pb.Server, []serverView) {
	responses, degraded := s.inspect(ctx, status)
	compared := s.comparison(responses, status)
	reports := s.PeerReports.Fresh()
	hidden := map[string]bool{}
	for e := range state.Environments() {
		hidden[e.Name] = identityOf(ctx).RoleIn(e.Name) < Viewer
	}
	messages := make([]*pb.Server, len(status.Servers))
	views := make([]serverView, len(status.Servers))
	for i, member := range status.Servers {
		v := serverView{member: member, node: state.Node(member.ID), state: state, status: status, differs: compared.differences(member.ID), degraded: degraded[member.ID]}
		v.queried = s.Nodes != nil && member.ID != status.NodeID
		v.response = responses[member.ID]
		v.hidden = hidden
		v.reports = reports
		messages[i] = v.message()
		views[i] = v
		if messages[i].GetLeader() { // one line is enough for the whole cluster
			if line := compared.replicatedTime(state); line != "" {
				messages[i].Warnings = append(slices.Clone(messages[i].Warnings), line)
			}
		}
	}
	return messages, views
}

// AsideError is the reason, such as a full disk, why a node has stopped taking part in the cluster. Such a node keeps
// serving its layers, but responds to no calls from other nodes.
type AsideError string

// Error returns the reason.
func (e AsideError) Error() string { return string(e) }

// inspect queries all nodes concurrently, including this one. degraded has the reasons of those that have left Raft and
// only serve their last version.
func (s *clusters) inspect(ctx context.Context, status Status) (responses map[string]*pb.GetNodeStatusResponse, degraded map[string]AsideError) {
	if s.Nodes == nil {
		return nil, nil
	}
	bounded, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	responses = make(map[string]*pb.GetNodeStatusResponse, len(status.Servers))
	degraded = map[string]AsideError{}
	for _, member := range status.Servers {
		calls.Go(func() {
			response, err := s.Nodes.NodeStatus(bounded, member.ID)
			mu.Lock()
			defer mu.Unlock()
			if reason, ok := errors.AsType[AsideError](err); ok {
				degraded[member.ID] = reason
				return
			}
			if err != nil {
				s.Logger.Debug("node did not answer", "node_id", member.ID, "error", err)
				return
			}
			responses[member.ID] = response
		})
	}
	calls.Wait()
	return responses, degraded
}

// serverView has everything that is known of one member.
type serverView struct {
	member RaftServer
	// node is its replicated status; nil if it was never recorded.
	node   *fsm.Node
	state  *fsm.State
	status Status
	// queried means that this call queried the node. response is nil if it did not respond.
	queried  bool
	response *pb.GetNodeStatusResponse
	// degraded is why the node has left Raft and only serves its last version, or "".
	degraded AsideError
	// differs names the differences between its settings and clock and those of the others.
	differs []string
	// hidden has the environments in which the caller has no role.
	hidden  map[string]bool
	reports peerreport.Reports
}

// learning reports whether the member will vote and does not yet. Until then the cluster can lose fewer nodes.
func (v serverView) learning() bool {
	return v.node != nil && v.node.Voter && !v.member.Voter && v.status.HasQuorum
}

func (v serverView) message() *pb.Server {
	m := &pb.Server{
		Id: v.member.ID, RaftAddress: v.member.RaftAddress, Voter: v.member.Voter,
		Leader: v.member.ID == v.status.LeaderID,
	}
	if n := v.node; n != nil {
		m.GrpcAddress = n.GRPCAddress
		m.HttpAddress = n.HTTPAddress
		m.GossipAddress = n.GossipAddress
		m.Version = n.Version
		m.Incarnation = n.Incarnation
		m.Format = n.Format
		for _, served := range n.Serves {
			if e := v.state.Environment(served.Environment); e == nil || !e.Removed {
				m.Serves = append(m.Serves, servedBy(v.state, n, served.Environment))
			}
		}
	}
	if a := v.response; a != nil {
		m.AppliedIndex = a.GetAppliedIndex()
		m.StateHash = hex.EncodeToString(a.GetStateHash())
		m.Version = a.GetVersion()
		m.Incarnation = a.GetIncarnation()
		m.Format = a.GetFormat()
	}
	if v.member.ID == v.status.NodeID {
		m.AppliedIndex = v.state.Index()
		m.StateHash = hash(v.state.Hash())
	}
	m.Backup = v.response.GetBackup()
	m.BackupUpload = v.response.GetBackupUpload()
	m.StartedMs = v.response.GetStartedMs()
	m.Warnings = v.response.GetWarnings()
	if v.learning() {
		m.Warnings = append(slices.Clone(m.Warnings), "began with an empty data directory and has no vote until it has kept up for ten seconds: stop no other node before; "+
			"a container needs a volume to keep its data")
	}
	m.WithdrawalUnconfirmed = v.response.GetWithdrawalIndex() < v.state.Meta().LastWithdrawal
	m.Notices = v.notices()
	m.OverruledKeys = v.overruled()
	m.Healthy = len(m.Notices) == 0
	m.Condition = string(v.condition())
	return m
}

// condition returns the member's condition over all environments.
func (v serverView) condition() nodecondition.Condition {
	_, absent := v.absence()
	silent := v.queried && v.response == nil
	facts := nodecondition.Facts{
		Removed: v.status.Removed && v.member.ID == v.status.NodeID,
		CutOff:  absent || silent || !v.node.Available,
	}
	if facts.CutOff {
		return facts.Condition()
	}
	for e, served := range v.served() {
		if !isActive(served, e) {
			facts.Behind = true
			facts.Shortage = cmp.Or(facts.Shortage, nodecondition.Condition(v.response.GetShortages()[e.Name]))
		}
	}
	return facts.Condition()
}
