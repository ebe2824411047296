package captures_test

import (
	"encoding/json"
	"regexp"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The controller runs only at the floor or above. Tests of stored data need the log of an earlier release, though. Until
// such a test finishes the upgrade, the cluster rewrites each command to what that release proposed, and the database
// responds as its driver did.

// asEarlierRelease removes from a command what the format of a state does not have.
func asEarlierRelease(state *fsm.State, payload *pb.Payload) {
	if m := payload.GetPublishCapture(); m != nil && !state.FormatEnabled(format.PublishedScopes) {
		m.Scope = nil
	}
	if !state.FormatEnabled(format.TableIdentities) {
		asFormat8(payload)
	}
	if !state.FormatEnabled(format.ChangeLimits) {
		asFormat7(payload)
	}
}

// topic matches the hash that the signs of a comparison have since 0.9.0.
var topic = regexp.MustCompile(` [0-9a-f]{8}( \d+)$`)

// asFormat8 removes the identities of tables, the digests of rows, and the effects of captures.
func asFormat8(payload *pb.Payload) {
	if m := payload.GetCreateCapture(); m != nil {
		m.Content = ""
		m.Identity = nil
		m.Relation = ""
	}
	if m := payload.GetRecordRead(); m != nil {
		m.RefusedFor = ""
	}
	for _, use := range payload.GetActivate().GetCaptures() {
		use.Layers = nil
	}
	for _, use := range payload.GetRestoreBackup().GetCaptures() {
		use.Layers = nil
	}
	m := comparisonIn(payload)
	if m.GetEffect() == 0 {
		return
	}
	m.Covered = m.GetEffect() == pb.CaptureEffect_CAPTURE_EFFECT_FIRST
	m.Invisible = m.GetEffect() == pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED || m.GetEffect() == pb.CaptureEffect_CAPTURE_EFFECT_WIDENED
	m.Effect = 0
	for i, sign := range m.GetSigns() {
		m.Signs[i] = topic.ReplaceAllString(sign, "$1")
	}
}

// asFormat7 removes the counts of changes, the limit of the index, and what erasures need.
func asFormat7(payload *pb.Payload) {
	if m := payload.GetCreateCapture(); m != nil {
		scope := capture.ScopeOf(&fsm.Capture{Scope: m.GetScope()})
		scope.IndexLimited = false
		m.Scope, _ = json.Marshal(scope) // it has only strings and integers
		m.Ordinal = 0
	}
	if m := comparisonIn(payload); m != nil {
		m.Predecessors = nil
		m.Counts = nil
		m.Advice = ""
	}
}

// comparisonIn returns the comparison that a command carries, or nil.
func comparisonIn(payload *pb.Payload) *pb.CaptureComparison {
	if m := payload.GetRecompareCapture(); m != nil {
		return m.GetComparison()
	}
	return payload.GetCreateCapture().GetComparison()
}
