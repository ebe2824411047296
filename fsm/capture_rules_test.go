package fsm

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestI27ReasonsForTheApprovalOfACapture(t *testing.T) {
	rated := func(risk Risk) Capture { return Capture{Comparison: CaptureComparison{Risk: risk}} }
	strict := guards{approveAlways: true, rollback: true}
	rollback := Capture{RollbackTo: "earlier", Comparison: CaptureComparison{Risk: High}}
	for name, test := range map[string]struct {
		policy  Policy
		guards  guards
		capture Capture
		want    []string
	}{
		"low risk":                        {capture: rated(Low)},
		"medium risk":                     {capture: rated(Medium)},
		"high risk":                       {capture: rated(High), want: []string{"risk"}},
		"a lower threshold":               {policy: Policy{MinimumRisk: Medium}, capture: rated(Medium), want: []string{"risk"}},
		"a higher threshold is ignored":   {policy: Policy{MinimumRisk: Critical}, capture: rated(High), want: []string{"risk"}},
		"requiresApproval is for commits": {policy: Policy{RequiresApproval: true}, capture: rated(Low)},

		"approval always, in effect": {guards: guards{approveAlways: true}, capture: rated(Low), want: []string{"approval_always"}},
		"approval always, upcoming":  {capture: Capture{Comparison: CaptureComparison{Risk: Low, ApproveAlways: true}}, want: []string{"approval_always"}},
		"approval always, both":      {guards: guards{approveAlways: true}, capture: Capture{Comparison: CaptureComparison{ApproveAlways: true}}, want: []string{"approval_always"}},
		"after a rollback":           {guards: guards{rollback: true}, capture: rated(Low), want: []string{"after_rollback"}},
		"after a rejection":          {guards: guards{rejection: true}, capture: rated(Low), want: []string{"after_rejection"}},
		"all at once":                {guards: strict, capture: rated(High), want: []string{"after_rollback", "approval_always", "risk"}},

		"readers see no change":    {guards: strict, capture: Capture{Comparison: CaptureComparison{Risk: Low, Invisible: true}}},
		"a rollback":               {guards: strict, capture: rollback},
		"a rollback under review":  {policy: Policy{RollbackRequiresApproval: true}, guards: strict, capture: rollback, want: []string{"rollback"}},
		"a load under that policy": {policy: Policy{RollbackRequiresApproval: true}, capture: rated(Low)},
	} {
		for _, stateFormat := range []uint32{format.Erasures, format.TableIdentities} {
			got := captureCase{policy: &test.policy, guards: test.guards, capture: &test.capture}.approvalReasons(stateFormat)
			if !slices.Equal(slices.Sorted(slices.Values(got)), test.want) {
				t.Errorf("%s, format %d: got %q, want %q", name, stateFormat, got, test.want)
			}
		}
	}
}

// I27: in every case of this test, the capture has the risk High, and its table has the setting "approval: always".
func TestGuardsComeBeforeExemptions(t *testing.T) {
	all := guards{rejection: true, rollback: true, removal: true, approveAlways: true}
	for effect, want := range map[pb.CaptureEffect]struct{ guarded, unguarded string }{
		pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED:  {"", ""},
		pb.CaptureEffect_CAPTURE_EFFECT_WIDENED:    {"after_rejection after_rollback", ""},
		pb.CaptureEffect_CAPTURE_EFFECT_FIRST:      {"after_rejection after_rollback after_removal approval_always", ""},
		pb.CaptureEffect_CAPTURE_EFFECT_UNCOMPARED: {"after_rejection after_rollback after_removal approval_always", "approval_always"},
		pb.CaptureEffect_CAPTURE_EFFECT_CHANGED:    {"after_rejection after_rollback after_removal approval_always risk", "approval_always risk"},
	} {
		capture := &Capture{Comparison: CaptureComparison{Risk: High, ApproveAlways: true, Effect: uint32(effect)}}
		reasons := func(g guards) string {
			return strings.Join(captureCase{policy: &Policy{}, guards: g, capture: capture}.approvalReasons(format.TableIdentities), " ")
		}
		if reasons(all) != want.guarded || reasons(guards{}) != want.unguarded {
			t.Errorf("%s: %q with all guards, and %q without", effect, reasons(all), reasons(guards{}))
		}
	}
}

// Clusters that are still in state format 8 (format.Erasures) must keep the old order of the approval rules, so that replaying an
// old Raft log produces the same state.
func TestDeploymentCoversAGuardedCaptureOnlyInFormat8(t *testing.T) {
	covered := &Capture{Comparison: CaptureComparison{Risk: High, Covered: true}}
	c := captureCase{policy: &Policy{}, guards: guards{approveAlways: true, rollback: true}, capture: covered}
	if got := c.approvalReasons(format.Erasures); got != nil {
		t.Errorf("format 8 has the reasons %q", got)
	}
	if got := c.approvalReasons(format.TableIdentities); !slices.Equal(got, []string{"after_rollback", "approval_always"}) {
		t.Errorf("format 9 has the reasons %q", got)
	}
}

func TestReasonsToRetainACapture(t *testing.T) {
	const today = 100
	published := func(count, daysAgo int) []Capture {
		return slices.Repeat([]Capture{{State: CapturePublished, Retained: true, PublishedAt: int64(today-daysAgo) * captureDay}}, count)
	}
	inState := func(count int, state CaptureState) []Capture {
		return slices.Repeat([]Capture{{State: state, Retained: true}}, count)
	}
	changedAt := func(times ...int64) []Capture {
		captures := published(len(times), 30)
		for i, at := range times {
			captures[i].ChangedAt = at
		}
		return captures
	}
	removed := slices.Repeat([]Capture{{State: CapturePublished, PublishedAt: today * captureDay}}, 10)
	// A capture's id is its position, from the newest on. Each case names the reasons of some positions.
	for name, test := range map[string]struct {
		table    CapturedTable
		captures []Capture
		want     map[int]retentionReason
	}{
		"the last ten publications": {
			table:    CapturedTable{Waiting: "0", Use: &TableUse{CaptureID: "1"}},
			captures: slices.Concat(inState(1, CaptureAwaitingApproval), published(11, 0)),
			want:     map[int]retentionReason{0: retainWaiting, 1: retainServed, 2: retainRecent, 10: retainRecent, 11: retainHistory},
		},
		"however old they are": {
			captures: published(11, 90),
			want:     map[int]retentionReason{9: retainRecent, 10: retainHistory},
		},
		"one for each day of a week": {
			captures: slices.Concat(published(10, 0), published(2, 1), published(1, 7), published(1, 8)),
			want:     map[int]retentionReason{10: retainDaily, 11: retainHistory, 12: retainDaily, 13: retainHistory},
		},
		"the captures of two versions, beyond all limits": {
			table:    CapturedTable{Use: &TableUse{CaptureID: "110"}, Previous: &TableUse{CaptureID: "111"}},
			captures: published(113, 30),
			want:     map[int]retentionReason{109: retainNothing, 110: retainServed, 111: retainPrevious, 112: retainNothing},
		},
		"captures without a file or a publication take no place": {
			captures: slices.Concat(removed, inState(10, CaptureSuperseded), published(10, 30)),
			want:     map[int]retentionReason{0: retainHistory, 10: retainHistory, 29: retainRecent},
		},
		"the last capture before each visible change": {
			captures: slices.Concat(published(60, 30), changedAt(2, 2, 1)),
			want:     map[int]retentionReason{10: retainHistory, 60: retainTarget, 61: retainNothing, 62: retainTarget},
		},
		"ten of those": {
			captures: slices.Concat(published(10, 30), changedAt(10, 9, 8, 7, 6, 5, 4, 3, 2, 1)),
			want:     map[int]retentionReason{18: retainTarget, 19: retainHistory},
		},
		"unless a rollback passed over it": {
			captures: slices.Concat(published(10, 30), []Capture{{PublishedAt: 1, RollbackTo: "12"}}, changedAt(2, 1)),
			want:     map[int]retentionReason{11: retainHistory, 12: retainTarget},
		},
		"fifty records": {
			captures: inState(51, CaptureFailed),
			want:     map[int]retentionReason{49: retainHistory, 50: retainNothing},
		},
		"a hundred rejections": {
			captures: inState(101, CaptureRejected),
			want:     map[int]retentionReason{49: retainHistory, 50: retainRejection, 99: retainRejection, 100: retainNothing},
		},
	} {
		var captures []*Capture
		for i, capture := range test.captures {
			capture.ID = strconv.Itoa(i)
			captures = append(captures, &capture)
		}
		got := retentionReasons(&test.table, captures, today*captureDay+1, FormatVersion)
		for i, want := range test.want {
			if got[i] != want {
				t.Errorf("%s: capture %d has the reason %q, want %q", name, i, got[i], want)
			}
		}
	}
}

// I27: when a data source is renamed, the rejections and rollbacks of its tables stay in effect. Otherwise the rename would
// publish rows that somebody has just refused.
func TestTableInheritsTheProtectionOfItsPredecessors(t *testing.T) {
	rolledBack := CapturedTable{AfterRollback: true}
	rejected := CapturedTable{Rejected: "theirs", RejectedAt: 1}
	ownRejection := CapturedTable{Rejected: "own", RejectedAt: 2}
	for name, test := range map[string]struct{ own, former, want CapturedTable }{
		"nothing":                {},
		"a rollback":             {former: rolledBack, want: rolledBack},
		"its own rollback":       {own: rolledBack, want: rolledBack},
		"a rejection":            {former: rejected, want: rejected},
		"its own rejection wins": {own: ownRejection, former: rejected, want: ownRejection},
	} {
		c := newChange(New(), Entry{}, nil)
		test.former.Name = "db:roads"
		c.capturedTables.put(&test.former)
		got := c.commit().withProtection(test.own, []string{"db:unknown", "db:roads"})
		if !reflect.DeepEqual(got, test.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, test.want)
		}
	}
}

func TestExplanationOfAWaitingCapture(t *testing.T) {
	for want, capture := range map[string]Capture{
		"wrong rows":       {RollbackTo: "earlier", Message: "wrong rows", Comparison: CaptureComparison{Summary: "+1"}},
		"+1":               {Comparison: CaptureComparison{Summary: "+1"}},
		"too few; too far": {Comparison: CaptureComparison{Summary: "+1", Risks: []string{"too few", "too far"}}},
		"roll it back; +1": {Comparison: CaptureComparison{Summary: "+1", Advice: "roll it back"}},
		"an earlier capture was rejected; +1": {
			ApprovalReasons: []string{"after_rejection"}, Comparison: CaptureComparison{Summary: "+1"},
		},
		"deleted rows that are still served: 1; -1": {Comparison: CaptureComparison{Summary: "-1", Removed: 1}},
	} {
		if got := capture.explanation(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
