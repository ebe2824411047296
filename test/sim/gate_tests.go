package sim

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Some gates expect this test, and ask a person after its timeout.
const (
	gateTest        = "smoke"
	gateTestTimeout = 25 * time.Second
)

// reports adds the reports of CI. They may be about an earlier deployment, repeat each other, or never be chosen.
func (cs *choices) reports(s *fsm.State, env *fsm.Environment) {
	if !s.FormatEnabled(format.GateTests) || len(planning.TestFollowers(s, env.Name)) == 0 {
		return
	}
	weights := []float64{8, 1.5, 0.5}
	for a := range s.Activations(env.Name) {
		if len(weights) == 0 {
			break
		}
		command := &pb.ReportTestCommand{DeploymentId: a.DeploymentID, Activation: a.Index, Test: gateTest, Passed: cs.w.chance(0.8)}
		cs.add(weights[0], &pb.Payload{Command: &pb.Payload_ReportTest{ReportTest: command}})
		weights = weights[1:]
	}
}

// notePass notes the layers that a passed test began with, if staging has served them ever since. A feed may have changed.
func (t *transition) notePass() {
	report := t.payload.GetReportTest()
	if !report.GetPassed() {
		return
	}
	t.b.w.count("gates: tests passed")
	layers := t.b.w.library.layers
	passed := map[layerVersion]bool{{}: true} // what stands in for a layer that staging lacks
	maps.Copy(passed, t.b.layers.passed)      // a backup may have the old one
	tested := t.prev.Activation("staging", report.GetActivation())
	feeds := ""
	if gate := fsm.PolicyInForce(t.prev, "production").After; gate != nil {
		feeds = gate.Feeds
	}
	for _, name := range layerNames {
		unchanged := true
		for a := range t.prev.Activations("staging") {
			unchanged = unchanged && (a.Index < tested.Index || layers[a.Digest][name] == layers[tested.Digest][name])
		}
		if unchanged || name == feeds {
			passed[layerVersion{name, layers[tested.Digest][name]}] = true
		}
	}
	t.b.layers.passed = passed
}

// passesTests checks that each layer of a deployment which begins has a pass, unless somebody has accepted that it has none.
func (t *transition) passesTests(env *fsm.Environment, d *fsm.Deployment) {
	if names, _ := planning.ExpectedTests(d); len(names) == 0 {
		return
	}
	accepts := func(v vote) bool {
		return slices.ContainsFunc(v.accepted, func(key string) bool { return strings.HasPrefix(key, "untested:") })
	}
	if slices.ContainsFunc(t.b.votes[d.ID], accepts) {
		t.b.w.count("gates: untested, and approved")
		return
	}
	for _, v := range t.b.w.library.changedLayers(digestOf(env.Active), d.Digest) {
		tested := v
		if slices.Contains(d.Evidence.Untried, v.name) {
			tested = layerVersion{}
		}
		if !t.b.layers.passed[tested] {
			t.broken("gates", "deployment %s begins, and %v has no pass", d.ID, v)
		}
	}
}
