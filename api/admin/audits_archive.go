package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// AuditArchive has the audit records that a node saved before the state dropped them.
type AuditArchive interface {
	// Segment returns the oldest saved AuditSegment that has records after a sequence number, or nil.
	Segment(after uint64) (*pb.ListArchivedAuditRecordsResponse, error)
}

// AuditSegment returns the next retained records after a sequence number, as many as fit in one response. The state
// must have at least one.
func AuditSegment(state *fsm.State, after uint64) *pb.ListArchivedAuditRecordsResponse {
	records, last, _ := page(state.Audit(after+1), maxPage, auditMessage)
	first := records[0].GetSequence()
	return &pb.ListArchivedAuditRecordsResponse{
		Records: records, FirstSequence: first, LastSequence: last.Sequence, PreviousHash: hashBefore(state, first),
	}
}

// ListArchivedAuditRecords returns the next records from this node's archive.
func (s *audits) ListArchivedAuditRecords(ctx context.Context, r *pb.ListArchivedAuditRecordsRequest) (*pb.ListArchivedAuditRecordsResponse, error) {
	var c check
	c.optionalName("environment", r.GetEnvironment())
	if err := c.err(); err != nil {
		return nil, err
	}
	visible, err := s.mayRead(ctx, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	if s.AuditArchive == nil {
		return &pb.ListArchivedAuditRecordsResponse{}, nil
	}
	segment, err := s.AuditArchive.Segment(r.GetAfterSequence())
	if err != nil || segment == nil {
		return &pb.ListArchivedAuditRecordsResponse{}, err
	}
	response := &pb.ListArchivedAuditRecordsResponse{
		FirstSequence: max(segment.GetFirstSequence(), r.GetAfterSequence()+1), LastSequence: segment.GetLastSequence(),
		PreviousHash: segment.GetPreviousHash(),
	}
	for _, record := range segment.GetRecords() {
		inEnvironment := r.GetEnvironment() == "" || r.GetEnvironment() == record.GetEnvironment()
		switch {
		case record.GetSequence() > r.GetAfterSequence() && inEnvironment && visible(record.GetEnvironment()):
			response.Records = append(response.Records, record)
		case len(response.Records) == 0:
			response.PreviousHash = record.GetHash()
		}
	}
	return response, nil
}
