package deploy

import (
	"fmt"
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// syncResult is the kind of a sync's outcome.
type syncResult int

const (
	// syncRunning means that the sync has not ended.
	syncRunning syncResult = iota
	// syncDone means that the environment serves the newest commit.
	syncDone
	// syncAwaiting means that the deployment needs an approval.
	syncAwaiting
	// syncWaiting means that the deployment waits for a window, the end of a pause, or its turn.
	syncWaiting
	// syncFailed means that the newest commit cannot be served.
	syncFailed
	// syncHeld means that the version of the newest commit is held.
	syncHeld
	// syncUnread means that the repository cannot be read.
	syncUnread
)

// syncOutcome returns the outcome of a sync from the state of the environment. The sync has ended when the requested
// poll has ended, and nothing is being deployed.
func syncOutcome(e *pb.Environment, polled, asked uint64) (syncResult, string) {
	current := e.GetCurrentDeployment()
	latest := e.GetLatestCommit()
	switch {
	case polled < asked && e.GetPlanning() != nil:
		return syncRunning, e.GetPlanning().GetDescription()
	case polled < asked:
		return syncRunning, "polling " + e.GetBranch()
	case e.GetPollError() != "":
		return syncUnread, e.GetPollError()
	case e.GetOperation().GetAwaitingApproval():
		return syncAwaiting, fmt.Sprintf("the rollback of %[1]s awaits approval: honua deployment approve %[1]s", e.GetOperation().GetDeploymentId())
	case e.GetOperation() != nil:
		return syncRunning, e.GetOperation().GetKind() + " of " + e.GetOperation().GetDeploymentId() + reasonsOf(current)
	case current.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_APPLYING:
		return syncRunning, current.GetId() + " is Applying"
	case latest != "" && current.GetCommit() == latest && current.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_FAILED:
		return currentOutcome(e, current)
	case latest != "" && (latest == e.GetDeployedCommit() || latest == e.GetSyncedCommit()):
		return syncDone, servesFilesOf(e, latest)
	}
	current = latestDeployment(e)
	sameDigest := e.GetLatestDigest() != "" && current.GetDigest() == e.GetLatestDigest() && !current.GetAncestryUnknown()
	if latest != "" && (current.GetCommit() == latest || sameDigest) {
		if result, text := currentOutcome(e, current); result != syncRunning {
			return result, text
		}
	}
	if hold := holdOf(e, latest); hold != nil {
		return syncHeld, fmt.Sprintf("%s is set aside: %s%s", view.Short(latest), hold.GetReason(), reasonsOf(current))
	}
	return syncRunning, fmt.Sprintf("%s: %s is on its way%s", e.GetName(), view.Short(latest), reasonsOf(current))
}

// servesFilesOf says that an environment has the files of a commit. Like `honua status`, it names the commit of the active
// deployment as the served one. That is an earlier commit after a revert, or after a change to other environments.
func servesFilesOf(e *pb.Environment, commit string) string {
	text := e.GetName() + " serves " + view.Short(e.GetDeployedCommit())
	if !strings.HasPrefix(e.GetDeployedCommit(), commit) {
		text += ", which has the same files as " + view.Short(commit)
	}
	return text
}

// reasonsOf returns a suffix for a message: "; " followed by what d is waiting for. It returns "" if d is nil or is not
// waiting.
func reasonsOf(d *pb.Deployment) string {
	if d.GetWaitingFor() == "" {
		return ""
	}
	return "; " + terminal.Line(d.GetWaitingFor())
}

// latestDeployment returns the waiting deployment with the files of the newest commit, or else the current one.
func latestDeployment(e *pb.Environment) *pb.Deployment {
	latest := e.GetCurrentDeployment()
	for _, d := range e.GetWaiting() { // a rollback may have moved since
		if d.GetDigest() == e.GetLatestDigest() {
			latest = d
		}
	}
	return latest
}

// currentOutcome returns the outcome for the deployment of the newest commit, or of an earlier one with the same files.
func currentOutcome(e *pb.Environment, current *pb.Deployment) (syncResult, string) {
	switch current.GetState() {
	case pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED:
		return syncDone, servesFilesOf(e, current.GetCommit())
	case pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL:
		return syncAwaiting, current.GetId() + " awaits approval: honua deployment approve " + current.GetId()
	case pb.DeploymentState_DEPLOYMENT_STATE_PENDING:
		if waits(current) {
			return syncWaiting, current.GetId() + " waits: " + current.GetWaitingFor()
		}
		return syncRunning, current.GetId() + " is Pending" + lastMessage(current)
	case pb.DeploymentState_DEPLOYMENT_STATE_FAILED:
		return syncFailed, current.GetId() + " " + view.NewDeployment(current).Ending()
	case pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK:
		return syncHeld, current.GetId() + " was rolled back to " + current.GetRolledBackTo()
	}
	return syncRunning, ""
}

// waits reports whether a deployment is Pending for a reason that can last, such as a window or a pause.
func waits(d *pb.Deployment) bool {
	code := d.GetWaitingCode()
	return code != "" && code != "turn" && code != "stale_plan" && code != "ancestry_unknown"
}

func lastMessage(d *pb.Deployment) string {
	history := d.GetStateHistory()
	if len(history) == 0 || history[len(history)-1].GetMessage() == "" {
		return ""
	}
	return ": " + history[len(history)-1].GetMessage()
}

// holdOf returns the hold that applies to a commit, or nil. Another commit with the same version may have caused it.
func holdOf(e *pb.Environment, commit string) *pb.Hold {
	for _, hold := range e.GetHolds() {
		same := commit == e.GetLatestCommit() && hold.GetDigest() == e.GetLatestDigest() && hold.GetDigest() != ""
		if commit != "" && (hold.GetCommit() == commit || same) {
			return hold
		}
	}
	return nil
}

// inFlight reports whether a version is being deployed to an environment.
func inFlight(e *pb.Environment) bool {
	return e.GetOperation() != nil || e.GetCurrentDeployment().GetState() == pb.DeploymentState_DEPLOYMENT_STATE_APPLYING
}

// holds reports whether an environment has the version of a commit. prefix is the beginning of the commit's id.
func holds(e *pb.Environment, prefix string) bool {
	prefix = strings.ToLower(prefix)
	return strings.HasPrefix(e.GetDeployedCommit(), prefix) || strings.HasPrefix(e.GetSyncedCommit(), prefix)
}

func stateName(d *pb.Deployment) string {
	if d == nil {
		return "unknown"
	}
	return view.NewDeployment(d).StateLabel()
}
