package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (l captureLab) eraseWithEvidence(evidence ...*pb.ErasureEvidenceValue) {
	l.t.Helper()
	l.ok(l.submit("admin", &pb.EraseCapturesCommand{
		Environment: "production", Layer: "roads", Origins: []string{"roads"}, Reason: "a request", Evidence: evidence,
	}))
}

func evidenceOfRoads(fingerprint uint32, rows string) *pb.ErasureEvidenceValue {
	return &pb.ErasureEvidenceValue{Environment: "production", Table: roads, Fingerprint: fingerprint, Rows: rows}
}

func TestTableKeepsTheEvidenceOfItsLastSixteenErasures(t *testing.T) {
	l := newCaptureLab(t)
	erasures := uint32(0)
	for _, test := range []struct{ erasures, oldest uint32 }{{15, 1}, {16, 1}, {17, 2}, {18, 3}} {
		for erasures < test.erasures {
			erasures++
			l.eraseWithEvidence(evidenceOfRoads(erasures, fmt.Sprint("rows ", erasures)))
		}
		for fingerprint := uint32(1); fingerprint <= erasures; fingerprint++ {
			got, kept := l.state.CapturedTable("production", roads).EvidenceOf(fingerprint)
			if kept != (fingerprint >= test.oldest) || (kept && got.Rows != fmt.Sprint("rows ", fingerprint)) {
				t.Errorf("after %d erasures, the evidence of number %d is %+v, %t", erasures, fingerprint, got, kept)
			}
		}
	}
}

func TestRepeatedErasureKeepsTheEvidenceOfItsFirstAttempt(t *testing.T) {
	type values = []*pb.ErasureEvidenceValue
	first := fsm.ErasureEvidence{Fingerprint: 1, Rows: "before"}
	both := []fsm.ErasureEvidence{first, {Fingerprint: 2, Rows: "after"}}
	unknown := &pb.ErasureEvidenceValue{Environment: "production", Table: "unknown", Fingerprint: 3}
	for name, test := range map[string]struct {
		next values
		want []fsm.ErasureEvidence
	}{
		"a repetition":            {values{evidenceOfRoads(1, "after")}, []fsm.ErasureEvidence{first}},
		"no evidence":             {nil, []fsm.ErasureEvidence{first}},
		"another filter":          {values{evidenceOfRoads(2, "after")}, both},
		"behind a repetition":     {values{evidenceOfRoads(1, "after"), evidenceOfRoads(2, "after")}, both},
		"behind an unknown table": {values{unknown, evidenceOfRoads(2, "after")}, both},
	} {
		l := newCaptureLab(t)
		l.eraseWithEvidence(evidenceOfRoads(1, "before"))
		l.eraseWithEvidence(test.next...)
		if got := l.state.CapturedTable("production", roads).Evidence; !slices.Equal(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}
