package attention

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Environment is an environment, with the facts that its API message lacks.
type Environment struct {
	*pb.Environment
	// PollErrorCode classifies PollError.
	PollErrorCode string
	// DataProblems are the DataWarnings as fields.
	DataProblems []health.Finding
	// FailedRollback is the last rollback if it failed and nothing has succeeded since, or nil.
	FailedRollback *FailedRollback
	// RestoredRollback means that a restore serves a version that was rolled back.
	RestoredRollback bool
	// UnrestoredControls are the keys in which the policy in effect is weaker than the active version's.
	UnrestoredControls []string
	// Notices are about the waiting deployments.
	Notices []health.Finding
	// UpgradeChanges are what this release would serve or decide differently.
	UpgradeChanges []health.Finding
	// OutdatedTables are behind their database, or serve a capture from before an erasure.
	OutdatedTables []*pb.CapturedTable

	// explained means that an entry of a node already says why the environment is degraded.
	explained bool
}

// environmentRule must return the same number of findings whatever the names of the environment and its deployment are.
type environmentRule func(Environment) []health.Finding

// environmentRules returns the rules for environments, the most urgent first.
func environmentRules() []environmentRule {
	return []environmentRule{
		failedRollback, undoneRollback, privateUntilResume, weakerPolicy, retainedPolicy, dataProblems, pollError, poorHealth, rowFindings, failedCaptures,
		pendingErasures, laggingTables, keptPrivate, withheld, unlistedChanges, paused, failedDeployment,
		upgradeChanges, closedGates, gateTests, setAside, stoppedCommit, heldLayers, notices, planning,
	}
}

// environmentEntries applies environmentRules. Environments share an entry if their findings differ only in names, because
// one commit or one unreadable repository can stop all of them.
func environmentEntries(c Cluster) []*pb.AttentionEntry {
	type group struct {
		first        health.Finding
		environments []string
	}
	var order []health.Finding
	groups := map[health.Finding]*group{}
	explained := explainedByNodes(c.Nodes)
	for _, e := range c.Environments {
		e.explained = explained[e.GetName()]
		own := e.findings()
		if len(own) == 0 {
			continue
		}
		for i, generic := range e.withPlaceholders().findings() {
			if groups[generic] == nil {
				groups[generic] = &group{first: own[i]}
				order = append(order, generic)
			}
			groups[generic].environments = appendUnique(groups[generic].environments, e.GetName())
		}
	}
	entries := make([]*pb.AttentionEntry, len(order))
	for i, generic := range order {
		g := groups[generic]
		f := g.first
		if len(g.environments) > 1 {
			f = generic
			f.DeploymentID = g.first.DeploymentID
		}
		entries[i] = environmentEntry(f, g.environments)
	}
	return entries
}

func retiredEntries(c Cluster) (entries []*pb.AttentionEntry) {
	for _, e := range c.Retired {
		entries = append(entries, environmentEntry(health.EnvironmentRetired.With(e.GetName()), []string{e.GetName()}))
	}
	return entries
}

func environmentEntry(f health.Finding, environments []string) *pb.AttentionEntry {
	entry := newEntry(f, enumerate(environments, "environments"))
	entry.Environments = environments
	return entry
}

func explainedByNodes(nodes []Node) map[string]bool {
	explained := map[string]bool{}
	for _, n := range nodes {
		for _, name := range n.Behind {
			explained[name] = true
		}
		for _, f := range n.Faults {
			explained[f.Environment] = true
		}
	}
	return explained
}

func (e Environment) findings() []health.Finding {
	var findings []health.Finding
	for _, rule := range environmentRules() {
		findings = append(findings, rule(e)...)
	}
	return findings
}

// withPlaceholders returns a copy in which placeholders replace the names of the environment and its current deployment.
func (e Environment) withPlaceholders() Environment {
	const placeholder = "ENVIRONMENT"
	m := proto.CloneOf(e.Environment)
	if d := m.GetCurrentDeployment(); d != nil {
		d.Id = "ID"
		d.ErrorMessage = strings.ReplaceAll(d.GetErrorMessage(), "environments/"+m.GetName()+"/", "environments/"+placeholder+"/")
	}
	m.Name = placeholder
	e.Environment = m
	return e
}

func dataProblems(e Environment) []health.Finding { return e.DataProblems }

func notices(e Environment) []health.Finding { return e.Notices }

func pollError(e Environment) []health.Finding {
	cause := e.GetPollError()
	if cause == "" {
		return nil
	}
	// A poll counts as a success, without a code, if all its environments wait for a format.
	if e.PollErrorCode == "" || e.PollErrorCode == "format_needed" {
		return []health.Finding{{Code: health.UpgradeUnfinished.Code, Message: cause}}
	}
	return []health.Finding{health.PollFailure(e.PollErrorCode, cause)}
}

func poorHealth(e Environment) []health.Finding {
	cause := cmp.Or(e.GetHealthMessage(), "no node says why")
	switch {
	case e.GetHealth() == pb.Health_HEALTH_UNHEALTHY:
		return []health.Finding{health.Unhealthy.With(cause, e.GetName())}
	case e.GetHealth() == pb.Health_HEALTH_DEGRADED && !e.explained:
		return []health.Finding{health.Degraded.With(cause, e.GetName())}
	}
	return nil
}

func keptPrivate(e Environment) []health.Finding {
	others := slices.DeleteFunc(slices.Clone(e.GetKeptPrivate()), func(id string) bool {
		return slices.ContainsFunc(e.GetWithheld(), func(w *pb.WithheldLayer) bool {
			return len(w.GetColumns()) == 0 && (strings.EqualFold(w.GetLayer(), id) || w.GetLayer() == fsm.AllLayers)
		})
	})
	if len(others) == 0 {
		return nil
	}
	return []health.Finding{health.KeptPrivate.With(strings.Join(others, ", "))}
}

func withheld(e Environment) []health.Finding {
	if len(e.GetWithheld()) == 0 {
		return nil
	}
	return []health.Finding{health.Withheld.With(DescribeWithheld(e.GetWithheld()), e.GetName())}
}

// DescribeWithheld lists layers that stay private, and columns that are left out.
func DescribeWithheld(layers []*pb.WithheldLayer) string {
	parts := make([]string, len(layers))
	for i, w := range layers {
		switch {
		case w.GetLayer() == fsm.AllLayers:
			parts[i] = "all layers"
		case len(w.GetColumns()) == 0:
			parts[i] = "the layer " + w.GetLayer()
		default:
			parts[i] = fmt.Sprintf("%s of %s", strings.Join(w.GetColumns(), ", "), w.GetLayer())
		}
	}
	return strings.Join(parts, "; ")
}

func unlistedChanges(e Environment) []health.Finding {
	if e.GetFeedsNotice() == "" {
		return nil
	}
	return []health.Finding{health.UnlistedChanges.With(e.GetFeedsNotice())}
}

func paused(e Environment) (findings []health.Finding) {
	if e.GetPause() == nil {
		return nil
	}
	pauses := append([]*pb.Pause{e.GetPause()}, e.GetPause().GetOthers()...)
	for i, text := range describePauses(e.GetPause()) {
		if pauses[i].GetActor() == fsm.LostDecisionActor {
			findings = append(findings, health.DecisionLost.With(pauses[i].GetReason(), e.GetName()))
		} else {
			findings = append(findings, health.Paused.With(text, e.GetName()))
		}
	}
	return findings
}

func failedDeployment(e Environment) []health.Finding {
	d := e.GetCurrentDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED || Stopped(d) {
		return nil
	}
	f := health.Finding{
		Code: health.DeploymentFailed.Code, DeploymentID: d.GetId(),
		Message: d.GetId() + " failed: " + d.GetErrorMessage(), Remedy: "details: honua deployment show " + d.GetId(),
	}
	if d.GetReasonCode() == "rollback_failed" {
		f.Code = health.RollbackFailed.Code
	}
	if e.latestFailed() {
		f.Message = fmt.Sprintf("the newest commit %s failed: %s", short(d.GetCommit()), d.GetErrorMessage())
		f.Remedy = fmt.Sprintf("fix it with a new commit, or try it again: honua environment sync %s --lift-hold; %s", e.GetName(), f.Remedy)
	}
	if node := loneRejection(d); node != "" {
		f.Remedy = fmt.Sprintf("only %[1]s rejected it: repair or stop %[1]s, then run honua deployment retry %[2]s; "+
			"details: honua deployment show %[2]s", node, d.GetId())
	}
	return []health.Finding{f}
}

// loneRejection returns the only node that rejected a deployment which several others staged, or "".
func loneRejection(d *pb.Deployment) string {
	var rejecting []string
	staged := 0
	for _, n := range d.GetNodes() {
		if n.GetRejected() {
			rejecting = append(rejecting, n.GetNodeId())
		}
		if n.GetStaged() {
			staged++
		}
	}
	if len(rejecting) != 1 || staged < 2 {
		return ""
	}
	return rejecting[0]
}

func closedGates(e Environment) []health.Finding {
	var findings []health.Finding
	for _, d := range e.GetWaiting() {
		if d.GetWaitingCode() == "gate_closed" {
			condition := health.GateClosed
			if Replaced(d) {
				condition = health.ChangeReplaced
			}
			f := condition.With(d.GetId(), d.GetWaitingFor())
			f.DeploymentID = d.GetId()
			findings = append(findings, f)
		}
	}
	return findings
}

// gateTests reports each test that has failed or is missing once, for the newest deployment that it stops.
func gateTests(e Environment) (findings []health.Finding) {
	conditions := map[string]health.Condition{"failed": health.TestFailed, "missing": health.TestMissing}
	reported := map[string]bool{}
	for _, d := range slices.Backward(e.GetWaiting()) {
		for _, test := range d.GetGate().GetTests() {
			condition, isStuck := conditions[test.GetState()]
			if !isStuck || reported[test.GetName()] || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
				continue
			}
			reported[test.GetName()] = true
			f := condition.With(d.GetId(), test.GetMessage())
			f.DeploymentID = d.GetId()
			findings = append(findings, f)
		}
	}
	return findings
}

// Replaced reports whether a deployment is at a closed gate only because its change was edited again during the trial.
// Nobody has to act yet: a newer commit passes first, or the deployment asks for approval when the trial ends.
func Replaced(d *pb.Deployment) bool {
	trialRuns := d.GetGate().GetTrialEndsAt() != nil // not if the change was refused, or the other environment is unhealthy
	return d.GetWaitingCode() == "gate_closed" && len(d.GetGate().GetReplaced()) > 0 && trialRuns
}

// setAside reports that the newest commit has the files of a version that was rolled back or failed.
func setAside(e Environment) []health.Finding {
	hold := e.holdOfLatest()
	explained := e.RestoredRollback && hold.GetDigest() == e.GetActiveDigest()
	if hold == nil || explained || e.latestFailed() || isDecision(hold.GetReason()) {
		return nil
	}
	because := ""
	if hold.GetCommit() != e.GetLatestCommit() {
		because = ", because it has the same files as " + short(hold.GetCommit())
	}
	commit := "the newest commit " + short(e.GetLatestCommit())
	f := health.SetAside.With(commit, because, hold.GetReason(), e.GetName())
	if subject, layerHold := e.layersHeldFor(hold.GetDeploymentId()); layerHold != nil {
		f.Message += "; " + subject + " on hold, because " + Refusal(layerHold)
	}
	return []health.Finding{f}
}

// holdOfLatest returns the hold that keeps the newest commit back, or nil. A hold applies to a digest, and so also to later
// commits with the same files.
func (e Environment) holdOfLatest() *pb.Hold {
	for _, hold := range e.GetHolds() {
		sameFiles := e.GetLatestDigest() != "" && hold.GetDigest() == e.GetLatestDigest()
		if sameFiles || hold.GetCommit() == e.GetLatestCommit() {
			return hold
		}
	}
	return nil
}

// latestFailed reports whether the newest commit is set aside because its own deployment failed.
func (e Environment) latestFailed() bool {
	hold := e.holdOfLatest()
	d := e.GetCurrentDeployment()
	if hold == nil || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
		return false
	}
	return hold.GetCommit() == d.GetCommit() && hold.GetCommit() == e.GetLatestCommit()
}

func upgradeChanges(e Environment) []health.Finding { return e.UpgradeChanges }
