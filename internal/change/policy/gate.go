package policy

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/duration"
	"github.com/honua-io/honua-gitops/internal/syntax/tagrange"
)

// Gate makes the deployments of an environment wait for another one: that one must have served the same commit itself,
// and must have been healthy for a time since. The zero Gate makes nothing wait.
type Gate struct {
	Environment string
	HealthyFor  time.Duration // 0, or 1 s to 365 days
	// Feeds are the layers that change more often than the gate lasts, sorted and with spaces between them: one text, because
	// gates can be compared. The other environment may replace them at any time.
	Feeds string
	// Tests are the tests that each changed layer has to pass there, in the form of Feeds. TestTimeout is 0 for the default.
	Tests       string
	TestTimeout time.Duration
}

// RemovedFeatures says from which loss of features on a change has at least a risk.
type RemovedFeatures struct {
	// Share is the part of a layer's features, from 0 to 1. More than that have to be removed.
	Share float64
	Risk  model.Risk
}

// IsDefault reports whether the rule is the one that applies if a policy states none.
func (r RemovedFeatures) IsDefault() bool { return r == defaultRemovedFeatures() }

// Of returns the least risk of a change that leaves out some of a layer's features, or 0 if there is none.
func (r RemovedFeatures) Of(removed, before int) model.Risk {
	if removed > 0 && float64(removed) > r.Share*float64(before) {
		return r.Risk
	}
	return 0
}

// Judge returns the least risk of a change of a layer's data, or 0 if there is none. If nobody knows how many features are
// removed, it could be all of them.
func (r RemovedFeatures) Judge(c datachange.Summary) model.Risk {
	switch {
	case c.Compared:
		return r.Of(c.Removed+c.LostGeometry, *c.Before) // on a map, both are gone
	case c.Before != nil && c.After != nil:
		return r.Of(*c.Before-*c.After, *c.Before)
	}
	return r.Of(1, 1)
}

// JudgeAll sets the risks of the layers that read files of the repository both before and after.
func (r RemovedFeatures) JudgeAll(changes []plans.LayerData) {
	for i := range changes {
		if changes[i].Replaced {
			changes[i].Change.Risk = r.Judge(changes[i].Change)
		}
	}
}

// LossIn returns what a normalised policy says about features that are removed, or the default if it cannot be read.
func LossIn(normalised []byte) RemovedFeatures {
	p, err := FromNormalised(normalised)
	if err != nil {
		return defaultRemovedFeatures()
	}
	return p.RemovedFeaturesRisk
}

func defaultRemovedFeatures() RemovedFeatures {
	return RemovedFeatures{Share: 0.5, Risk: model.RiskHigh}
}

func gate(f field) (Gate, bool) {
	var environment *string
	var healthyFor, testTimeout *time.Duration
	var feeds []string
	var tests string
	before := len(f.reader.problems)
	f.mapping(map[string]func(field){
		"environment": into(&environment, environmentName),
		"healthyFor":  into(&healthyFor, approvalTimeout),
		"feeds":       func(f field) { feeds = layerIDs(f) },
		"tests":       func(f field) { tests = testList(f) },
		"testTimeout": into(&testTimeout, approvalTimeout),
	}, "environment")
	if testTimeout != nil && tests == "" && len(f.reader.problems) == before {
		f.fail(model.CodeInvalid, "has a testTimeout, but no tests")
	}
	if len(f.reader.problems) > before || environment == nil {
		return Gate{}, false
	}
	g := Gate{Environment: *environment, Feeds: strings.Join(feeds, " "), Tests: tests}
	if testTimeout != nil {
		g.TestTimeout = *testTimeout
	}
	if healthyFor != nil {
		g.HealthyFor = *healthyFor
	}
	return g, true
}

func environmentName(f field) (string, bool) {
	name, ok := f.text()
	if ok && !model.ValidID(name) {
		f.fail(model.CodeInvalid, "must be the name of an environment")
		return "", false
	}
	return name, ok
}

func removedFeatures(f field) (RemovedFeatures, bool) {
	var share *float64
	var risk *model.Risk
	before := len(f.reader.problems)
	f.mapping(map[string]func(field){"share": into(&share, field.share), "risk": into(&risk, riskLevel)}, "share", "risk")
	if len(f.reader.problems) > before || share == nil || risk == nil {
		return RemovedFeatures{}, false
	}
	return RemovedFeatures{Share: *share, Risk: *risk}, true
}

func (g Gate) check() error {
	if g.HealthyFor != 0 && (g.Environment == "" || g.HealthyFor < minTimeout || g.HealthyFor > maxApprovalTimeout) {
		return fmt.Errorf("%w: after.healthyFor must be from 1 second to 365 days", errRange)
	}
	return nil
}

func (r RemovedFeatures) check() error {
	if !(r.Share >= 0 && r.Share <= 1) || r.Risk < model.RiskLow || r.Risk > model.RiskCritical {
		return fmt.Errorf("%w: removedFeaturesRisk has a share from 0 to 1 and a risk level", errRange)
	}
	return nil
}

func canonicalGate(g Gate) any {
	if g == (Gate{}) {
		return nil
	}
	fields := map[string]any{"environment": g.Environment}
	if g.Feeds != "" {
		fields["feeds"] = strings.Fields(g.Feeds)
	}
	if g.HealthyFor > 0 {
		fields["healthyFor"] = duration.Format(g.HealthyFor)
	}
	if g.Tests != "" {
		fields["tests"] = g.TestNames()
	}
	if g.TestTimeout > 0 {
		fields["testTimeout"] = duration.Format(g.TestTimeout)
	}
	return fields
}

func canonicalRemovedFeatures(r lossRule) any {
	if !r.stated {
		return nil
	}
	return struct {
		Share json.Number `json:"share"`
		Risk  model.Risk  `json:"risk"`
	}{json.Number(fmt.Sprintf("%g", r.Share)), r.Risk}
}

// Earlier returns the policy as formats 1 and 2 store it, with After and RemovedFeaturesRisk reset to their defaults. It
// also reports whether that changed the policy.
func (p Policy) Earlier() (Policy, bool) {
	before := p
	before.After = Gate{}
	before.RemovedFeaturesRisk = defaultRemovedFeatures()
	return before, p.After != before.After || p.RemovedFeaturesRisk != before.RemovedFeaturesRisk
}

// Follower is what a cluster knows of one of its environments.
type Follower struct {
	// Branch is the branch that it follows.
	Branch string
	// After is the environment for which it waits, or "".
	After string
}

func (f Follower) followsTags() bool {
	_, tags := tagrange.Split(f.Branch)
	return tags != ""
}

// Misfit returns the reason why the gate of an environment can never open, or "". known has all environments of the
// cluster.
func Misfit(environment string, known map[string]Follower) string {
	own := known[environment]
	other, found := known[own.After]
	switch {
	case own.After == "":
		return ""
	case own.After == environment:
		return waitsForItself
	case !found:
		return fmt.Sprintf("this cluster has no environment %q%s", own.After, nearest(own.After, slices.Sorted(maps.Keys(known))))
	case own.followsTags() || other.followsTags():
		return "after does not work with tags: a gate needs both environments to see the same commits of one branch. Tag a commit once it is tested"
	case other.Branch != own.Branch:
		return fmt.Sprintf("%s follows the branch %s, and %s the branch %s: both must follow the same", environment, own.Branch, own.After, other.Branch)
	}
	way := []string{environment}
	for next := own.After; next != ""; next = known[next].After {
		way = append(way, next)
		if next == environment {
			return "they wait for each other: " + strings.Join(way, " after ")
		}
		if len(way) > len(known) {
			break // the environments after this one wait for each other, which is their problem
		}
	}
	return ""
}

// Misfits returns a problem for an environment whose gate can never open under this document and the rest of the
// cluster's policies.
func (d *Document) Misfits(environment string, known map[string]Follower) []model.Problem {
	if d.For(environment) == nil {
		return nil
	}
	merged := maps.Clone(known)
	for name, entry := range d.Environments {
		if follower, found := merged[name]; found {
			follower.After = ""
			if entry.After != nil {
				follower.After = entry.After.Environment
			}
			merged[name] = follower
		}
	}
	reason := Misfit(environment, merged)
	if reason == "" {
		return nil
	}
	return []model.Problem{{
		Position: d.positions[environment], Field: "environments." + environment + ".after", Code: model.CodeDangling, Message: reason,
	}}
}

// UnknownGates returns a problem for each gate that names its own environment, or none of the known ones. d may be nil.
func (d *Document) UnknownGates(known []string) (problems []model.Problem) {
	if d == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.Environments)) {
		problem := model.Problem{Position: d.positions[name], Field: "environments." + name + ".after", Code: model.CodeDangling}
		gate := d.Environments[name].After
		switch {
		case gate == nil || gate.Environment == "":
		case gate.Environment == name:
			problem.Message = waitsForItself
		case !slices.Contains(known, gate.Environment):
			problem.Message = fmt.Sprintf("there is no environment %q%s", gate.Environment, nearest(gate.Environment, known))
		}
		if problem.Message != "" {
			problems = append(problems, problem)
		}
	}
	return problems
}

const waitsForItself = "an environment cannot wait for itself"
