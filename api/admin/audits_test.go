package admin

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
)

func readAudit(t *testing.T, a *api, request *pb.ListAuditRecordsRequest) []uint64 {
	t.Helper()
	var sequences []uint64
	for {
		page, err := a.audits.ListAuditRecords(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range page.GetRecords() {
			sequences = append(sequences, r.GetSequence())
			if request.GetEnvironment() != "" && r.GetEnvironment() != request.GetEnvironment() {
				t.Errorf("a record of %q", r.GetEnvironment())
			}
		}
		request.PageToken = page.GetNextPageToken()
		if request.PageToken == "" {
			return sequences
		}
	}
}

func TestAuditInBothDirections(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	a.node.Create("production", "rivers")
	newest := a.node.Store().State().Meta().AuditSequence
	var all []uint64
	for s := uint64(1); s <= newest; s++ {
		all = append(all, s)
	}
	if got := readAudit(t, a, &pb.ListAuditRecordsRequest{Ascending: true, PageSize: 2}); !slices.Equal(got, all) {
		t.Errorf("ascending %v", got)
	}
	slices.Reverse(all)
	if got := readAudit(t, a, &pb.ListAuditRecordsRequest{PageSize: 2}); !slices.Equal(got, all) {
		t.Errorf("descending %v", got)
	}
	if got := readAudit(t, a, &pb.ListAuditRecordsRequest{Environment: "production", PageSize: 1}); len(got) == 0 || len(got) == len(all) {
		t.Errorf("of production %v", got)
	}
}

func TestTheChainIsVerified(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	response, err := a.audits.VerifyAuditChain(t.Context(), &pb.VerifyAuditChainRequest{})
	if err != nil {
		t.Fatal(err)
	}
	if !response.GetIntact() || response.GetRecords() != a.node.Store().State().Meta().AuditSequence || len(response.GetHeadHash()) != 64 || response.GetAnchorHash() != "" || response.GetFirstSequence() != 1 {
		t.Errorf("%v", response)
	}
}

func TestAnExportThatFellBehindGetsAnError(t *testing.T) {
	state := cutState(t)
	_, err := auditFrom(state, 1, true)
	if failed, ok := errors.AsType[*problem](err); !ok || failures[failed.failure].code != codes.OutOfRange {
		t.Errorf("got %v", err)
	}
	if _, err := auditFrom(state, state.FirstAudit()-1, true); err != nil {
		t.Errorf("nothing is missing: %v", err)
	}
}

// cutState returns a state whose oldest audit records were deleted.
func cutState(t *testing.T) *fsm.State {
	t.Helper()
	n := newOneNode(t)
	n.FillAudit(fsm.MaxAuditRecords + 10)
	return n.Store().State()
}

func (a *api) lastAudited() *fsm.AuditRecord {
	return slices.Collect(a.state().AuditBack(math.MaxUint64))[0]
}

func TestVerificationNamesTheAlteredRecord(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	last := a.lastAudited()
	prototest.Has(t, must(a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{Environment: "development", PageSize: 1}))(t), `records { hash: "%x" }`, last.Hash)
	last.Actor = "eve"
	prototest.Has(t, must(a.audits.VerifyAuditChain(t.Context(), &pb.VerifyAuditChainRequest{}))(t), `broken_at: %d anchor_hash: %q`, last.Sequence, hash([32]byte{}))
}

func TestAuditOfAnEnvironmentEndsWithThePage(t *testing.T) {
	records := []*fsm.AuditRecord{{Sequence: 1, Environment: "a"}, {Sequence: 2, Environment: "b"}, {Sequence: 3, Environment: "b"}}
	for first := range auditOf(slices.Values(records), &pb.ListAuditRecordsRequest{Environment: "b"}) {
		if first.Sequence == 2 {
			return
		}
	}
	t.Error("the record is missing")
}

func TestAuditWithoutATokenBeginsAtTheOldestRetainedRecord(t *testing.T) {
	state := cutState(t)
	records := must(auditFrom(state, 0, true))(t)
	if first := slices.Collect(records)[0]; first.Sequence != state.FirstAudit() {
		t.Errorf("it begins with %d", first.Sequence)
	}
	if _, err := auditFrom(state, 1, true); err == nil || !strings.Contains(err.Error(), fmt.Sprintf("the records 2 to %d are not kept", state.FirstAudit()-1)) {
		t.Error(err)
	}
}

func TestAuditContinuesAfterASequence(t *testing.T) {
	a := serve(t)
	a.node.Deploy("roads")
	all := must(a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{Ascending: true}))(t).GetRecords()
	last := uint64(len(all))
	got := readAudit(t, a, &pb.ListAuditRecordsRequest{Ascending: true, AfterSequence: last - 3, PageSize: 2})
	if !slices.Equal(got, []uint64{last - 2, last - 1, last}) {
		t.Errorf("the last three of %d records are %v", last, got)
	}
	page := must(a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{Ascending: true, AfterSequence: 2}))(t)
	if page.GetPreviousHash() != all[1].GetHash() {
		t.Errorf("the hash before record 3 is %q", page.GetPreviousHash())
	}
	if got := readAudit(t, a, &pb.ListAuditRecordsRequest{Ascending: true, AfterSequence: last}); len(got) > 0 {
		t.Errorf("after the last record come %v", got)
	}
	_, err := a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{Ascending: true, AfterSequence: last + 1})
	wantCode(t, err, codes.OutOfRange, "AUDIT_AHEAD")
	_, err = a.audits.ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{AfterSequence: 1})
	wantCode(t, err, codes.InvalidArgument, "INVALID_REQUEST")
}
