package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// skipInStaging marks the participants for which an operation no longer waits. It reports whether the deadline has passed.
//
// The leader chooses them (I34). That is safe, because the activation still needs a majority of the voters.
func (c *change) skipInStaging(env *Environment, op *Operation, command *pb.RecordStaging) (late bool) {
	late = command.GetDeadline() && c.now() >= op.Deadline
	if c.meta.Format < format.SkipSickVoters {
		c.skipAgain(env, op, command.GetLagging())
		return late && !c.skipLagging(env, op)
	}
	skipped := op.skip(command.GetLagging(), func(p *Participant) Answer { return p.Staged })
	if late && skipped {
		op.Deadline = c.now() + c.policyOf(env, c.deployments.get(op.TargetID)).stagingTimeout() // for the activation
		return false
	}
	return late
}

// skip marks the named participants, and reports whether there were any. Only a rollback can skip one that rejected it.
func (op *Operation) skip(ids []string, response func(*Participant) Answer) (skipped bool) {
	for i := range op.Participants {
		p := &op.Participants[i]
		skippable := response(p) == AnswerNone || (response(p) == AnswerNo && op.Kind == Rollback)
		if skippable && !p.Lagging && slices.Contains(ids, p.NodeID) {
			p.Lagging = true
			skipped = true
		}
	}
	return skipped
}

// overruledProblems returns the problems of the participants that rejected a rollback, and were skipped.
func (c *change) overruledProblems(op *Operation) (problems []string) {
	if c.meta.Format < format.SkipSickVoters {
		return nil
	}
	for _, p := range op.Participants {
		rejected := p.Staged == AnswerNo || p.Verified == AnswerNo
		if p.Lagging && rejected && len(p.Problems) > 0 {
			problems = append(problems, p.NodeID+": "+p.Problems[0])
		}
	}
	return problems
}

// skippedBy returns the voters that an operation leaves behind. One that took no part stays as it was.
func skippedBy(op *Operation, env *Environment, voters []string) (skipped []string) {
	for _, id := range voters {
		behind := slices.Contains(env.Skipped, id)
		for _, p := range op.Participants {
			if p.NodeID == id {
				behind = p.Staged != AnswerYes && (behind || p.Lagging || p.Abstained)
			}
		}
		if behind {
			skipped = append(skipped, id)
		}
	}
	return skipped
}
