package admin

import (
	"context"
	"fmt"
	"iter"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// audits is the AuditService.
type audits struct {
	pb.UnimplementedAuditServiceServer
	*core
}

// ListAuditRecords returns the newest first, or the oldest first. An export
// that repeats its last token gets the last page again, with newer records.
func (s *audits) ListAuditRecords(ctx context.Context, r *pb.ListAuditRecordsRequest) (*pb.ListAuditRecordsResponse, error) {
	var c check
	c.optionalName("environment", r.GetEnvironment())
	c.requestID(r.GetOfRequestId())
	if r.GetAfterSequence() != 0 && !r.GetAscending() {
		c.add("after_sequence", "needs ascending")
	}
	if err := c.err(); err != nil {
		return nil, err
	}
	visible, err := s.mayRead(ctx, r.GetEnvironment())
	if err != nil {
		return nil, err
	}
	list := withFilters(r, "audit", r.GetEnvironment(), fmt.Sprint(r.GetAscending()))
	after, err := position(r.GetPageToken(), r.GetAfterSequence(), list...)
	if err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	records, err := auditFrom(state, after, r.GetAscending())
	if err != nil {
		return nil, err
	}
	messages, last, more := page(visibleOnly(auditOf(records, r), func(r *fsm.AuditRecord) string { return r.Environment }, visible), pageSize(r.GetPageSize()), auditMessage)
	response := &pb.ListAuditRecordsResponse{Records: messages, AppliedIndex: state.Index()}
	if r.GetAscending() && len(messages) > 0 {
		response.PreviousHash = hashBefore(state, messages[0].GetSequence())
	}
	if more {
		response.NextPageToken = pageToken(last.Sequence, list...)
	}
	return response, nil
}

// auditFrom yields the records that follow a sequence, in ascending or
// descending order. With 0 it begins with the first record of that order.
func auditFrom(state *fsm.State, after uint64, ascending bool) (iter.Seq[*fsm.AuditRecord], error) {
	switch {
	case !ascending && after == 0:
		return state.AuditBack(^uint64(0)), nil
	case !ascending:
		return state.AuditBack(after - 1), nil
	}
	if first := state.FirstAudit(); after > 0 && after+1 < first {
		return nil, &problem{
			failure: OutOfRange, reason: codeAuditCut,
			message: fmt.Sprintf("the records %d to %d are not kept any more: begin with the oldest one", after+1, first-1),
		}
	}
	if last := state.Meta().AuditSequence; after > last {
		return nil, &problem{
			failure: OutOfRange, reason: codeAuditAhead,
			message: fmt.Sprintf("the audit log ends with record %d, before record %d: begin with the oldest one", last, after),
		}
	}
	return state.Audit(after + 1), nil
}

// hashBefore returns the hash of the audit record that precedes sequence, or "" if sequence is 1. If that record has been
// pruned, it returns AuditAnchor, which holds the hash of the last pruned record.
func hashBefore(state *fsm.State, sequence uint64) string {
	if sequence == 1 {
		return ""
	}
	for r := range state.AuditBack(sequence - 1) {
		return hash(r.Hash)
	}
	return hash(state.Meta().AuditAnchor)
}

func auditOf(records iter.Seq[*fsm.AuditRecord], query *pb.ListAuditRecordsRequest) iter.Seq[*fsm.AuditRecord] {
	matches := func(wanted, value string) bool { return wanted == "" || wanted == value }
	return func(yield func(*fsm.AuditRecord) bool) {
		for r := range records {
			if matches(query.GetEnvironment(), r.Environment) && matches(query.GetOfRequestId(), r.RequestID) && !yield(r) {
				return
			}
		}
	}
}

// VerifyAuditChain recomputes the chain on this node (I16).
func (s *audits) VerifyAuditChain(context.Context, *pb.VerifyAuditChainRequest) (*pb.VerifyAuditChainResponse, error) {
	found := fsm.VerifyAudit(s.Store.State())
	if !found.Intact {
		s.Logger.Error("audit chain is broken", "sequence", found.BrokenAt)
	}
	return &pb.VerifyAuditChainResponse{
		Intact: found.Intact, BrokenAt: found.BrokenAt, Records: found.Records,
		HeadHash: hash(found.Head), AnchorHash: hash(found.Anchor), FirstSequence: found.First,
	}, nil
}
