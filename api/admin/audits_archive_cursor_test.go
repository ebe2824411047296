package admin

import (
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I16
func TestArchivedAuditRecordsContinueAtACursorInsideASegment(t *testing.T) {
	archive := &oneSegment{}
	a := serve(t, func(c *Config) { c.AuditArchive = archive })
	a.node.FillAudit(20)
	state := a.node.Store().State()
	log := AuditSegment(state, 0).GetRecords()
	last := uint64(len(log))
	archive.segment = AuditSegment(state, 9)
	for after, first := range map[uint64]uint64{0: 10, 8: 10, 9: 10, 10: 11, 15: 16, last - 1: last} {
		got := must(a.audits.ListArchivedAuditRecords(t.Context(), &pb.ListArchivedAuditRecordsRequest{AfterSequence: after}))(t)
		records := got.GetRecords()
		if got.GetFirstSequence() != first || got.GetLastSequence() != last || uint64(len(records)) != last-first+1 {
			t.Fatalf("after %d: %d records from %d to %d", after, len(records), got.GetFirstSequence(), got.GetLastSequence())
		}
		if records[0].GetSequence() != first || got.GetPreviousHash() != log[first-2].GetHash() {
			t.Errorf("after %d: record %d follows the hash %s", after, records[0].GetSequence(), got.GetPreviousHash())
		}
	}
}

func TestAuditSegmentHasAtMostAThousandRecords(t *testing.T) {
	node := admintest.New(t)
	node.FillAudit(1002)
	state := node.Store().State()
	for left, want := range map[uint64]uint64{1: 1, 999: 999, 1000: 1000, 1001: 1000} {
		after := state.Meta().AuditSequence - left
		got := AuditSegment(state, after)
		if uint64(len(got.GetRecords())) != want || got.GetFirstSequence() != after+1 || got.GetLastSequence() != after+want {
			t.Errorf("of %d records after %d, it has %d, from %d to %d",
				left, after, len(got.GetRecords()), got.GetFirstSequence(), got.GetLastSequence())
		}
	}
}
