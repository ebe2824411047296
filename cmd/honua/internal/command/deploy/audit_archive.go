package deploy

import (
	"context"
	"fmt"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// auditSegment is a run of consecutive audit records, without those that the caller may not see.
type auditSegment = pb.ListArchivedAuditRecordsResponse

// auditArchives reads the records that the cluster's state has dropped, from whichever nodes have them.
type auditArchives struct {
	session *cli.Session
	// nodes are those that respond, by id. It is nil until the first node of the session lacks a segment.
	nodes map[string]*client.Client
}

func (a *auditArchives) close() {
	for _, node := range a.nodes {
		node.Close()
	}
}

// segments yields the archived records after a sequence number. Two segments are not adjacent if no node has the
// records between them. retained is the oldest record of the state.
//
// It continues past retained as far as one node's archive goes, because the state drops more records meanwhile.
func (a *auditArchives) segments(ctx context.Context, environment string, after, retained uint64) iter.Seq2[*auditSegment, error] {
	return func(yield func(*auditSegment, error) bool) {
		if after+1 >= retained {
			return
		}
		request := &pb.ListArchivedAuditRecordsRequest{Environment: environment, AfterSequence: after}
		for {
			segment, err := a.next(ctx, request, retained)
			if err != nil {
				yield(nil, err)
				return
			}
			if segment == nil || !yield(segment, nil) {
				return
			}
			request.AfterSequence = segment.GetLastSequence()
		}
	}
}

// next returns the segment that leaves the smallest gap, or nil if the state is the better source.
func (a *auditArchives) next(ctx context.Context, request *pb.ListArchivedAuditRecordsRequest, retained uint64) (*auditSegment, error) {
	wanted := request.GetAfterSequence() + 1
	usual, err := a.session.Client()
	if err != nil {
		return nil, err
	}
	best, err := a.fetch(ctx, usual, request)
	if err != nil || best.GetFirstSequence() == wanted {
		return best, err
	}
	if wanted >= retained {
		return nil, nil
	}
	if err := a.connect(ctx); err != nil {
		return nil, err
	}
	candidates := []*auditSegment{best}
	for id, node := range a.nodes {
		segment, err := a.fetch(ctx, node, request)
		if err != nil {
			a.session.Warn([]string{fmt.Sprintf("the audit records that %s has archived cannot be read: %s", id, client.Message(err))})
			node.Close()
			delete(a.nodes, id)
		}
		candidates = append(candidates, segment)
	}
	return earliestSegment(candidates, retained), ctx.Err()
}

// earliestSegment returns the candidate that starts first, or nil if none starts before the retained records.
func earliestSegment(candidates []*auditSegment, retained uint64) (best *auditSegment) {
	for _, segment := range slices.DeleteFunc(candidates, func(s *auditSegment) bool { return s == nil }) {
		if segment.GetFirstSequence() < retained && (best == nil || segment.GetFirstSequence() < best.GetFirstSequence()) {
			best = segment
		}
	}
	return best
}

// fetch returns nil if a node has no further records.
func (a *auditArchives) fetch(ctx context.Context, node *client.Client, request *pb.ListArchivedAuditRecordsRequest) (*auditSegment, error) {
	ctx, cancel := context.WithTimeout(ctx, a.session.Flags.ForCall())
	defer cancel()
	segment, err := node.Audit().ListArchivedAuditRecords(ctx, request)
	if segment.GetLastSequence() <= request.GetAfterSequence() {
		return nil, err
	}
	return segment, nil
}

func (a *auditArchives) connect(ctx context.Context) error {
	if a.nodes != nil {
		return nil
	}
	cluster, err := cli.GetStatus(ctx, a.session, cli.ReadFlags{Stale: true})
	if err != nil {
		return err
	}
	a.nodes = map[string]*client.Client{}
	for _, server := range cluster.GetServers() {
		node, err := a.session.ClientOf([]string{server.GetGrpcAddress()})
		if err != nil {
			a.session.Warn([]string{fmt.Sprintf("the audit records that %s has archived cannot be read: %v", server.GetId(), err)})
			continue
		}
		a.nodes[server.GetId()] = node
	}
	return nil
}
