package admin

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// knownCommits returns the sorted ids of the commits that begin with `prefix`. It searches the commits that the state
// records for env, such as those of its deployments and those in its commit graph (the recent history of its branch).
func knownCommits(state *fsm.State, env *fsm.Environment, prefix string) []string {
	found := map[string]bool{}
	consider := func(ids ...string) {
		for _, id := range ids {
			if strings.HasPrefix(id, prefix) {
				found[id] = true
			}
		}
	}
	graph := state.CommitGraph(env.Name)
	for _, commit := range slices.Concat(graph.Branch, graph.Detached) {
		consider(commit.ID)
	}
	consider(env.Head, env.LatestCommit, env.SyncedCommit)
	for d := range state.Deployments(env.Name) {
		consider(d.Commit, d.PreviousCommit)
	}
	// The commit graph may still be empty, or the requested commit may be too old to be in it. In that case, look in the
	// plan of the deployment that introduced the commit: a plan lists the commits that it deploys.
	if len(found) == 0 {
		if d := broughtBy(state, env, prefix); d != nil {
			plan, _ := storedPlan(d)
			for _, c := range plan.Commits {
				consider(c.Commit)
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// commitCase is what the state knows about one commit in one environment.
type commitCase struct {
	state *fsm.State
	env   *fsm.Environment
	// `visible` is the environment's status without the details that the caller may not see.
	visible *pb.Environment
	id      string
	graph   fsm.CommitGraph
	// `known` maps commit ids to the commits in `graph`. `onBranch` reports whether `graph` shows the commit as the head
	// of the branch or as an ancestor of the head.
	known    map[string]fsm.Commit
	onBranch bool
}

func newCommitCase(state *fsm.State, env *fsm.Environment, id string) commitCase {
	c := commitCase{state: state, env: env, id: id, graph: state.CommitGraph(env.Name), known: map[string]fsm.Commit{}}
	for _, commit := range slices.Concat(c.graph.Branch, c.graph.Detached) {
		c.known[commit.ID] = commit
	}
	c.onBranch = slices.ContainsFunc(c.graph.Branch, func(commit fsm.Commit) bool { return commit.ID == id })
	return c
}

// commitRule is one rule of judgeCommit. If `reasons` returns at least one reason, the rule applies and the commit is
// reported as `state`.
type commitRule struct {
	state   pb.CommitState
	reasons func(commitCase) []*pb.CommitReason
}

// judgeCommit decides whether a commit is served, waiting, failed or unknown. Unless the commit is served, it also
// returns the reasons. `id` is the commit's id, or empty if the commit was not found.
func judgeCommit(state *fsm.State, env *fsm.Environment, visible *pb.Environment, id string) (pb.CommitState, []*pb.CommitReason) {
	const (
		waiting = pb.CommitState_COMMIT_STATE_WAITING
		failed  = pb.CommitState_COMMIT_STATE_FAILED
		unknown = pb.CommitState_COMMIT_STATE_UNKNOWN
	)
	c := newCommitCase(state, env, id)
	c.visible = visible
	if id == "" {
		return unknown, c.unseen()
	}

	rules := []commitRule{
		{failed, commitCase.reverted},
		{waiting, commitCase.deploymentsOnTheWay}, // early, because deploying a later commit can deliver one that failed
		{failed, commitCase.dropped},
		{waiting, commitCase.headNotPlanned},
		{failed, commitCase.lastDeploymentFailed},
		{unknown, commitCase.beyondTheGraph},
		{failed, commitCase.nothingToDeploy},
		{waiting, commitCase.planning},
	}
	otherwise := unknown
	if c.active() {
		rules = []commitRule{{waiting, commitCase.mayBeUndone}, {failed, commitCase.activeVersionFailed}}
		otherwise = pb.CommitState_COMMIT_STATE_SERVED
	}
	for _, rule := range rules {
		if reasons := rule.reasons(c); len(reasons) > 0 {
			return rule.state, reasons
		}
	}
	return otherwise, nil
}

func commitReason(code, deploymentID, format string, args ...any) []*pb.CommitReason {
	return []*pb.CommitReason{{Code: code, DeploymentId: deploymentID, Message: fmt.Sprintf(format, args...)}}
}

// in reports whether the version identified by `commit` and `digest` contains the commit c.id.
func (c commitCase) in(commit, digest string) bool {
	same := c.withSameFiles(commit, digest)
	if same[c.id] {
		return true
	}
	// Any descendant of the head has left the branch, even if the commit graph does not say so yet.
	if c.id == c.env.KnownHead() {
		return false
	}
	ancestors := c.graph.Ancestors(commit)
	if ancestors[c.id] && !c.known[commit].Dropped {
		return true
	}
	// Only a commit on the branch can vouch for its ancestors, because a reset is how people hide data. It may be
	// another commit with the version's files, such as an amended commit or a merge. That one does not vouch for a change
	// that the version lacks, which must have been reverted before it was deployed.
	return (ancestors[c.id] || c.changesNothing(ancestors)) && c.leadsTo(same)
}

// withSameFiles returns the commits that have the files of the version identified by `commit` and `digest`.
func (c commitCase) withSameFiles(commit, digest string) map[string]bool {
	if digest == "" {
		return map[string]bool{commit: true}
	}
	isVersion := func(id string) bool {
		return id == commit || c.known[id].Digest == digest || c.state.DeploymentByDigest(c.env.Name, id, digest) != nil ||
			(id == c.env.LatestCommit && digest == c.env.LatestDigest)
	}
	same := map[string]bool{c.id: isVersion(c.id)} // c.id may be missing from the graph
	fingerprints := map[string]bool{}
	for id, other := range c.known {
		if isVersion(id) {
			same[id] = true
			fingerprints[other.Files] = true
		}
	}
	for id, other := range c.known {
		if other.Files != "" && fingerprints[other.Files] {
			same[id] = true
		}
	}
	return same
}

// changesNothing reports whether the commit leaves the environment's files as they are in its first parent, or only
// merges the files of a commit in `deployed`.
func (c commitCase) changesNothing(deployed map[string]bool) bool {
	commit := c.known[c.id]
	for i, parent := range commit.Parents {
		sameFiles := commit.Files != "" && commit.Files == c.known[parent].Files
		if sameFiles && (i == 0 || deployed[parent]) {
			return true
		}
	}
	return false
}

// leadsTo reports whether the commit is an ancestor of one of `commits` that is still on the branch.
func (c commitCase) leadsTo(commits map[string]bool) bool {
	ancestors := map[string]bool{}
	for _, commit := range c.graph.Branch { // children come before their parents
		if commits[commit.ID] || ancestors[commit.ID] {
			for _, parent := range commit.Parents {
				ancestors[parent] = true
			}
		}
	}
	return ancestors[c.id]
}

// active reports whether the active version contains the commit.
func (c commitCase) active() bool {
	a := c.env.Active
	if a == nil {
		return false
	}
	if c.id == c.env.SyncedCommit || c.in(a.Commit, a.Digest) {
		return true
	}
	// The deployment history knows nothing of a reset that has not been deployed.
	if c.id == c.env.KnownHead() || c.known[a.Commit].Dropped || c.known[c.id].Dropped {
		return false
	}
	// The commit graph is conclusive only if it holds both c.id and the active version's commit. If one is missing, search
	// the deployment history.
	_, knowsActive := c.known[a.Commit]
	return (!knowsActive || !c.onBranch) && broughtBy(c.state, c.env, c.id) != nil
}

// activeBefore reports whether the previously active version already contained the commit.
func (c commitCase) activeBefore() bool {
	for before := range c.state.ActivationsBefore(c.env.Name, c.env.Active.Index) {
		return c.in(before.Commit, before.Digest)
	}
	return false
}

// mayBeUndone returns a reason to keep waiting although the active version contains the commit. Either that version is
// still being verified and may fail, or an operation is about to replace it with a version without the commit.
func (c commitCase) mayBeUndone() []*pb.CommitReason {
	op := c.env.Operation
	switch {
	case op == nil:
	case op.Phase == fsm.Verifying && !c.activeBefore():
		return commitReason("applying", op.TargetID, "%s is being verified", op.TargetID)
	case op.Gated, op.Phase == fsm.Verifying, c.survives(op):
	case op.Kind == fsm.Rollback:
		return append(commitReason("rolling_back", op.DeploymentID, "%s is being rolled back", op.DeploymentID), c.operationWaits()...)
	default:
		return commitReason("applying", op.TargetID, "%s is being applied, and lacks the commit", op.TargetID)
	}
	return nil
}

// survives reports whether the version to which an operation leads contains the commit.
func (c commitCase) survives(op *fsm.Operation) bool {
	target := c.state.Deployment(op.TargetID)
	return target != nil && c.in(target.Commit, target.Digest)
}

// activeVersionFailed returns a reason if the deployment that introduced the commit failed, but the failed version is
// still active.
func (c commitCase) activeVersionFailed() []*pb.CommitReason {
	d := c.state.Deployment(c.env.Active.DeploymentID)
	if d == nil || d.State != fsm.Failed || c.activeBefore() {
		return nil
	}
	return failureReason(d)
}

func failureReason(d *fsm.Deployment) []*pb.CommitReason {
	if d.State == fsm.RolledBack && d.ReasonCode == "rolled_back" {
		return commitReason("rolled_back", d.ID, "%s was rolled back: %s", d.ID, d.Error)
	}
	if d.State == fsm.RolledBack {
		return commitReason("rolled_back", d.ID, "%s failed and was rolled back: %s", d.ID, cmp.Or(d.Error, "somebody asked for it"))
	}
	return commitReason(cmp.Or(d.ReasonCode, "failed"), d.ID, "%s failed: %s", d.ID, d.Error)
}

// reverted returns a reason if the commit's own deployment waits, and the head has one of its layers as it is served.
func (c commitCase) reverted() []*pb.CommitReason {
	for _, id := range c.env.Waiting {
		d := c.state.Deployment(id)
		reason, isReverted := review.Revert(d.Review)
		switch {
		case !isReverted && len(d.Reverted) == 0, !c.withSameFiles(d.Commit, d.Digest)[c.id]:
		case isReverted:
			return commitReason("reverted", id, "%s: %s", id, reason.Message)
		default:
			return commitReason("reverted", id, "a newer commit reverts what %s changes in %s", id, planning.ListNames(d.Reverted))
		}
	}
	return nil
}

// deploymentsOnTheWay returns what each running or waiting deployment that contains the commit is waiting for.
func (c commitCase) deploymentsOnTheWay() (reasons []*pb.CommitReason) {
	if op := c.env.Operation; op != nil {
		if d := c.state.Deployment(op.TargetID); d != nil && c.in(d.Commit, d.Digest) {
			reasons = append(commitReason("applying", d.ID, "%s is being applied", d.ID), c.operationWaits()...)
			if op.Gated {
				reasons = commitReason("awaiting_approval", op.DeploymentID, "the rollback to %s awaits approval", d.ID)
			}
		}
	}
	for _, d := range c.visible.GetWaiting() {
		if c.in(d.GetCommit(), d.GetDigest()) {
			reasons = append(reasons, waitingReasons(d)...)
		}
	}
	return reasons
}

// operationWaits returns a reason if the environment's current deployment or rollback cannot begin because captures are
// missing.
func (c commitCase) operationWaits() []*pb.CommitReason {
	d := c.state.Deployment(c.env.Operation.DeploymentID)
	if d == nil {
		return nil
	}
	if w := waitOfOperation(c.state, c.env, d); w.message != "" {
		return commitReason("capture", d.ID, "%s: %s", d.ID, w.message)
	}
	return nil
}

func waitingReasons(d *pb.Deployment) (reasons []*pb.CommitReason) {
	id := d.GetId()
	if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
		reasons = commitReason("awaiting_approval", id, "%s awaits approval", id)
	}
	switch {
	case d.GetWaitingFor() != "": // a deployment that waits without a code has files that were set aside
		return append(reasons, commitReason(cmp.Or(d.GetWaitingCode(), "on_hold"), id, "%s: %s", id, d.GetWaitingFor())...)
	case d.GetGate().GetWaitingFor() != "":
		return append(reasons, commitReason(waitGate, id, "%s: %s", id, d.GetGate().GetWaitingFor())...)
	case len(reasons) == 0:
		return commitReason("applying", id, "%s is about to begin", id)
	}
	return reasons
}

func (c commitCase) dropped() []*pb.CommitReason {
	if !c.known[c.id].Dropped || c.id == c.env.KnownHead() {
		return nil
	}
	return commitReason("not_on_branch", "", "commit %.7s is no longer on %s", c.id, c.env.Branch)
}

// headNotPlanned returns a reason to wait if the leader has not planned the head of the branch yet, and the commit is
// that head or one of its ancestors. The commit may still go live when the head is deployed.
func (c commitCase) headNotPlanned() []*pb.CommitReason {
	head := c.env.KnownHead()
	if head == c.env.LatestCommit || (!c.onBranch && c.id != head) {
		return nil
	}
	for d := range c.state.Deployments(c.env.Name) {
		if d.Commit == head {
			return nil
		}
	}
	return c.planning()
}

func (c commitCase) planning() []*pb.CommitReason {
	switch {
	case c.env.PollError != "":
		return commitReason("poll_failed", "", "the repository cannot be read: %s", c.env.PollError)
	case c.visible.GetPlanning() != nil:
		return commitReason("planning", "", "%s", c.visible.GetPlanning().GetDescription())
	}
	return commitReason("planning", "", "commit %.7s has no deployment yet", c.env.KnownHead())
}

// lastDeploymentFailed returns a reason if the newest deployment that contains the commit failed, was rejected or was
// rolled back.
func (c commitCase) lastDeploymentFailed() []*pb.CommitReason {
	for d := range c.state.Deployments(c.env.Name) {
		if d.State == fsm.Superseded || !c.in(d.Commit, d.Digest) {
			continue
		}
		if d.State == fsm.Failed || d.State == fsm.RolledBack {
			return failureReason(d)
		}
		break
	}
	return nil
}

// beyondTheGraph returns a reason with the code "unknown_commit" if the commit graph does not show the commit on the
// branch. The graph holds only recent commits, so the commit may just be too old.
func (c commitCase) beyondTheGraph() []*pb.CommitReason {
	if c.onBranch || c.id == c.env.KnownHead() {
		return nil
	}
	return c.unseen()
}

func (c commitCase) unseen() []*pb.CommitReason {
	reasons := commitReason("unknown_commit", "", "the commit is not among the recent ones that polls have seen on %s", c.env.Branch)
	if c.env.PollError != "" {
		reasons = append(reasons, c.planning()...)
	}
	return reasons
}

// nothingToDeploy returns a reason if the head of the branch will not be deployed: either the head is set aside, or the
// active version already has the same files as the head.
func (c commitCase) nothingToDeploy() []*pb.CommitReason {
	env := c.env
	head := env.LatestCommit
	if head != env.KnownHead() || head != c.graph.Head() || env.Operation != nil {
		return nil
	}
	for _, key := range []string{env.LatestDigest, "commit:" + head} {
		if hold := c.state.Hold(env.Name, key); hold != nil {
			return commitReason("on_hold", hold.DeploymentID, "the newest commit %.7s is set aside (%s)", head, hold.Reason)
		}
	}
	if env.Active == nil || env.Active.Digest != env.LatestDigest {
		return nil
	}
	return commitReason("overtaken", "", "commit %.7s has other files than those that are served, and is not deployed, "+
		"because the later commit %.7s has the served ones", c.id, head)
}
