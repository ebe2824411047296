package admin

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// oneSegment is an archive of all records that a node had.
type oneSegment struct {
	segment *pb.ListArchivedAuditRecordsResponse
}

func (a *oneSegment) Segment(uint64) (*pb.ListArchivedAuditRecordsResponse, error) {
	return a.segment, nil
}

func TestArchivedAuditRecordsAreOnlyThoseThatTheCallerMaySee(t *testing.T) {
	archive := &oneSegment{}
	viewer := as(Identity{Name: "eve", Authentication: "token", Roles: map[string]Role{"development": Viewer}})
	a := serve(t, viewer, func(c *Config) { c.AuditArchive = archive })
	a.node.Create("production", "roads")
	a.node.Deploy("rivers")
	archive.segment = AuditSegment(a.node.Store().State(), 0)

	got := must(a.audits.ListArchivedAuditRecords(t.Context(), &pb.ListArchivedAuditRecordsRequest{AfterSequence: 1}))(t)
	if len(got.GetRecords()) == 0 || got.GetFirstSequence() != 2 || got.GetLastSequence() != a.node.Store().State().Meta().AuditSequence {
		t.Fatal(got)
	}
	for _, record := range got.GetRecords() {
		if record.GetEnvironment() != "development" {
			t.Errorf("the viewer of development gets %v", record)
		}
	}
	before := archive.segment.GetRecords()[got.GetRecords()[0].GetSequence()-2]
	if got.GetPreviousHash() != before.GetHash() {
		t.Errorf("the previous hash is %s, want that of %v", got.GetPreviousHash(), before)
	}
}
