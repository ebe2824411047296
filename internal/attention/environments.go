package attention

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Environment is an environment, with the facts that its API message lacks.
type Environment struct {
	*pb.Environment
	// PollErrorCode classifies PollError.
	PollErrorCode string
	// DataProblems are the DataWarnings as fields.
	DataProblems []Finding
	// FailedRollback is the last rollback if it failed and nothing has succeeded since, or nil.
	FailedRollback *FailedRollback
	// RollbackTarget is the deployment to which a rollback would go without approval, or nil.
	RollbackTarget *RollbackTarget

	// explained means that an entry of a node already says why the environment is degraded.
	explained bool
}

// environmentRule must return the same number of findings whatever the names of the environment and its deployment are.
type environmentRule func(Environment) []Finding

// environmentRules returns the rules for environments, the most urgent first.
func environmentRules() []environmentRule {
	return []environmentRule{
		failedRollback, reexposedData, dataProblems, pollError, health, rowFindings, keptPrivate, unlistedChanges,
		paused, failedDeployment, closedGates, onHold, waitingRevert, planning,
	}
}

// environmentEntries applies environmentRules. Environments share an entry if their findings differ only in names, because
// one commit or one unreadable repository can stop all of them.
func environmentEntries(c Cluster) []*pb.AttentionEntry {
	type group struct {
		first        Finding
		environments []string
	}
	var order []Finding
	groups := map[Finding]*group{}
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

func environmentEntry(f Finding, environments []string) *pb.AttentionEntry {
	entry := f.entry(enumerate(environments, "environments"))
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

func (e Environment) findings() []Finding {
	var findings []Finding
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

func dataProblems(e Environment) []Finding { return e.DataProblems }

// pollUnknown stands for the code of a poll error that an earlier release does not return.
const pollUnknown = "unknown"

func pollError(e Environment) []Finding {
	cause := e.GetPollError()
	if cause == "" {
		return nil
	}
	const check = "on a node: honua config check --git FILE"
	f := Finding{Code: CodePollFailed, Message: "the repository cannot be read: " + cause + "; nodes serve what they have and try again"}
	switch e.PollErrorCode {
	case "", "format_needed": // a poll counts as a success, without a code, if all its environments wait for a format
		f.Code, f.Message = CodeUpgradeUnfinished, cause
	case "mirror_storage":
		f.Message = "the leader cannot store the commit: " + cause
		f.Remedy = "free space on its disk, or run honua cluster transfer-leader"
	case "import_failed":
		f.Message = "the leader cannot import the commit, and keeps trying: " + cause
		f.Remedy = "check its memory and disk space"
	case "fetch_timeout", "fetch_memory", "transfer_too_large":
		f.Remedy = "if the Git server is healthy, raise the limit in GitOps.Limits"
	case "invalid_config", "tag_not_found":
		f.Message = "nothing new is deployed: " + cause
		f.Remedy = "to check the settings against the repository, " + check
	default:
		f.Remedy = "check it and its credentials, " + check
	}
	return []Finding{f}
}

func health(e Environment) []Finding {
	cause := cmp.Or(e.GetHealthMessage(), "no node says why")
	remedy := "to see what to correct: honua environment drift " + e.GetName()
	switch {
	case e.GetHealth() == pb.Health_HEALTH_UNHEALTHY:
		return []Finding{{Code: CodeUnhealthy, Message: "Unhealthy: " + cause, Remedy: remedy}}
	case e.GetHealth() == pb.Health_HEALTH_DEGRADED && !e.explained:
		return []Finding{{Code: CodeDegraded, Message: "Degraded: " + cause, Remedy: remedy}}
	}
	return nil
}

func keptPrivate(e Environment) []Finding {
	if len(e.GetKeptPrivate()) == 0 {
		return nil
	}
	return []Finding{{
		Code:    CodeKeptPrivate,
		Message: "kept private, although the version that came back calls them public: " + strings.Join(e.GetKeptPrivate(), ", "),
		Remedy:  `the next deployment decides: commit "access": "private" or "public"`,
	}}
}

func unlistedChanges(e Environment) []Finding {
	if e.GetFeedsNotice() == "" {
		return nil
	}
	return []Finding{{Code: CodeUnlistedChanges, Message: e.GetFeedsNotice()}}
}

func paused(e Environment) []Finding {
	if e.GetPause() == nil {
		return nil
	}
	return []Finding{{Code: CodePaused, Message: pauseText(e.GetPause()), Remedy: "to continue: honua environment resume " + e.GetName()}}
}

func failedDeployment(e Environment) []Finding {
	d := e.GetCurrentDeployment()
	if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
		return nil
	}
	f := Finding{
		Code: CodeDeploymentFailed, DeploymentID: d.GetId(),
		Message: d.GetId() + " failed: " + d.GetErrorMessage(), Remedy: "details: honua deployment show " + d.GetId(),
	}
	if d.GetReasonCode() == "rollback_failed" {
		f.Code = CodeRollbackFailed
	}
	if e.latestFailed() {
		f.Message = fmt.Sprintf("the newest commit %s failed: %s", short(d.GetCommit()), d.GetErrorMessage())
		f.Remedy = fmt.Sprintf("fix it with a new commit, or try it again: honua environment sync %s --lift-hold; %s", e.GetName(), f.Remedy)
	}
	return []Finding{f}
}

func closedGates(e Environment) []Finding {
	var findings []Finding
	for _, d := range e.GetWaiting() {
		if d.GetWaitingCode() == "gate_closed" {
			findings = append(findings, Finding{Code: CodeGateClosed, DeploymentID: d.GetId(), Message: d.GetId() + " " + d.GetWaitingFor()})
		}
	}
	return findings
}

func onHold(e Environment) []Finding {
	hold := e.holdOfLatest()
	if hold == nil || e.latestFailed() {
		return nil
	}
	because := ""
	if hold.GetCommit() != e.GetLatestCommit() {
		because = ", because it has the same files as " + short(hold.GetCommit())
	}
	return []Finding{{
		Code:    CodeOnHold,
		Message: fmt.Sprintf("the newest commit %s is on hold%s (%s)", short(e.GetLatestCommit()), because, hold.GetReason()),
		Remedy:  fmt.Sprintf("fix it with a new commit, or: honua environment sync %s --lift-hold", e.GetName()),
	}}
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

// latestFailed reports whether the newest commit is on hold because its own deployment failed.
func (e Environment) latestFailed() bool {
	hold, d := e.holdOfLatest(), e.GetCurrentDeployment()
	if hold == nil || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED {
		return false
	}
	return hold.GetCommit() == d.GetCommit() && hold.GetCommit() == e.GetLatestCommit()
}
