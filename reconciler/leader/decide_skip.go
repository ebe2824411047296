package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/health/participation"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// requestHistory is the course of one request to a node, over all its attempts. Times are the leader's uptime.
type requestHistory struct {
	question Question
	// started and ended are those of the last attempt.
	started, ended time.Duration
	// firstFailure is the end of the first of the consecutive failed attempts. It is only valid if failing is set.
	firstFailure time.Duration
	failing      bool
}

func (h *requestHistory) finish(uptime time.Duration, ok bool) {
	stillWorking := uptime-h.started >= requestTimeout // a long import outlasts many attempts
	if !h.failing {
		h.firstFailure = uptime
	}
	h.failing = !ok && !stillWorking
	h.ended = uptime
}

func (h requestHistory) failingFor() time.Duration {
	if !h.failing {
		return 0
	}
	return h.ended - h.firstFailure
}

// decideSkips decides which participants the current step of an operation skips (I34). It also returns the responses that
// may be recorded: a recorded rejection fails the operation, unless the same command skips its node.
func decideSkips(in Inputs, env *fsm.Environment, responses []*pb.AnswerValue, d *Decisions) ([]string, []*pb.AnswerValue) {
	verdict := participation.Judge(currentStep(in, env))
	if verdict.Recheck > 0 {
		d.wakeAt(in.Now + verdict.Recheck.Milliseconds())
	}
	if verdict.Undecided {
		responses = slices.DeleteFunc(responses, func(a *pb.AnswerValue) bool { return !a.GetAccepted() })
	}
	return slices.Sorted(maps.Keys(verdict.Skipped)), responses
}

// currentStep combines the recorded responses to an operation with those that this leader has received since.
func currentStep(in Inputs, env *fsm.Environment) participation.Step {
	op := env.Operation
	verify := op.Phase == fsm.Verifying
	behind := stillLagging(in.State, env)
	step := participation.Step{Rollback: op.Kind == fsm.Rollback, Voters: len(in.Voters), Overdue: in.overdue(op)}
	for _, p := range op.Participants {
		q := Question{Environment: env.Name, Operation: op.ID, Node: p.NodeID, Verify: verify}
		accepted := recordedResponse(p, verify) == fsm.AnswerYes
		rejected := recordedResponse(p, verify) == fsm.AnswerNo
		if a, ok := in.Answers[q]; ok && a.Incarnation == p.Incarnation {
			if a.Abstained {
				continue
			}
			accepted = a.Accepted
			rejected = !a.Accepted
		}
		history := in.requests[q.key()] // empty if an earlier leader got the response
		switch {
		case accepted && slices.Contains(in.Voters, p.NodeID):
			step.Accepted = append(step.Accepted, in.uptime-history.ended)
		case !accepted && in.State.Participates(&p):
			step.Others = append(step.Others, participation.Participant{
				ID: p.NodeID, Rejected: rejected, Behind: slices.Contains(behind, p.NodeID), Failing: history.failingFor(),
			})
		}
	}
	return step
}

func recordedResponse(p fsm.Participant, verify bool) fsm.Answer {
	if verify {
		return p.Verified
	}
	return p.Staged
}

// stillLagging returns the voters that the last activation skipped, and that have not caught up.
func stillLagging(state *fsm.State, env *fsm.Environment) (lagging []string) {
	for _, id := range env.Skipped {
		if nodecondition.Recorded(state.Node(id), env.Name, env.Active).Condition().Lags() {
			lagging = append(lagging, id)
		}
	}
	return lagging
}
