package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// What a node does with data files.
const (
	StepTransfer = "transfer"
	StepImport   = "import"
)

// MaxDataWorkMs is how long the transfer of a commit's files may take, and how long progress puts off the end of
// staging.
const MaxDataWorkMs = 60 * 60 * 1000

// recordProgress shows people how far a node has come. Until a majority has staged, it also gives the operation its
// whole stagingTimeout again.
func (c *change) recordProgress(command *pb.RecordProgress) (Result, error) {
	if err := c.checkIncarnation(command.GetNodeId(), command.GetIncarnation()); err != nil {
		return Result{}, err
	}
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	reserved := c.reservations.get(env.Name)
	switch {
	case command.GetOperation() == 0 && reserved.Granted():
		r := *reserved
		r.Progress = c.withProgress(r.Progress, command)
		c.reservations.put(&r)
	case env.Operation != nil && env.Operation.ID == command.GetOperation() && (env.Operation.Phase == Staging || env.Operation.Phase == Activating):
		op := *env.Operation
		op.Progress = c.withProgress(op.Progress, command)
		if 2*countStaged(&op) <= c.voters() {
			timeout := c.policyOf(env, c.deployments.get(op.TargetID)).stagingTimeout()
			op.Deadline = max(op.Deadline, min(c.now()+timeout, op.Progress[0].Since+MaxDataWorkMs))
		}
		env.Operation = &op
	default:
		return Result{}, refuse(ClassAborted, "stale_operation", "nothing of environment %q waits for data files", env.Name)
	}
	c.touch(env)
	return Result{}, nil
}

// withProgress returns a list with a node's newest report. Nodes stay in the order of their first reports.
func (c *change) withProgress(list []Progress, command *pb.RecordProgress) []Progress {
	p := Progress{NodeID: command.GetNodeId(), Step: command.GetStep(), Done: command.GetDone(), Total: command.GetTotal(), Since: c.now()}
	if c.meta.Format >= format.SkipSlowVoters {
		p.Updated = c.now()
	}
	list = slices.Clone(list)
	i := slices.IndexFunc(list, func(known Progress) bool { return known.NodeID == p.NodeID })
	if i < 0 {
		return append(list, p)
	}
	p.Since = list[i].Since
	list[i] = p
	return list
}

// skipLagging is called at the deadline of staging. If a majority has staged, it skips the participants that are still
// making progress, so that a slow node is no worse than a dead one. It reports whether that lets the operation go on.
func (c *change) skipLagging(env *Environment, op *Operation) bool {
	if c.meta.Format < format.SkipSlowVoters || 2*countStaged(op) <= c.voters() {
		return false
	}
	timeout := c.policyOf(env, c.deployments.get(op.TargetID)).stagingTimeout()
	var silent []*Participant
	for i := range op.Participants {
		if p := &op.Participants[i]; p.Staged == AnswerNone && c.rules().counts(p) {
			silent = append(silent, p)
		}
	}
	for _, p := range silent {
		advances := func(report Progress) bool { return report.NodeID == p.NodeID && c.now()-report.Updated < timeout }
		p.Lagging = slices.ContainsFunc(op.Progress, advances)
	}
	if len(silent) == 0 || slices.ContainsFunc(silent, func(p *Participant) bool { return !p.Lagging }) {
		return false
	}
	op.Deadline = c.now() + timeout // for the activation
	return true
}

// skipAgain skips the voters that the last activation left behind and that still lag, as soon as a majority has staged.
func (c *change) skipAgain(env *Environment, op *Operation, lagging []string) {
	if 2*countStaged(op) <= c.voters() {
		return
	}
	for i := range op.Participants {
		p := &op.Participants[i]
		if p.Staged == AnswerNone && slices.Contains(lagging, p.NodeID) && slices.Contains(env.Skipped, p.NodeID) {
			p.Lagging = true
		}
	}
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

// voters counts the nodes on record that vote, or are about to.
func (c *change) voters() int {
	voters := 0
	for n := range c.nodes.all("") {
		if n.Voter {
			voters++
		}
	}
	return voters
}

// abstain marks the participants that have no room for the data files. Their answers count neither for nor against.
func (c *change) abstain(op *Operation, answers []*pb.AnswerValue) {
	if c.meta.Format < format.StagingProgress {
		return
	}
	for _, a := range answers {
		for i := range op.Participants {
			if p := &op.Participants[i]; p.NodeID == a.GetNodeId() && p.Incarnation == a.GetIncarnation() {
				p.Abstained = a.GetAbstained()
			}
		}
	}
}

// ReasonNoRoom is the reason code of a deployment for whose data files no majority of the voters has room.
const ReasonNoRoom = "no_room"

// abstentions returns what the participants without room have said, if the other voters are no majority.
func (c *change) abstentions(op *Operation) (problems []string) {
	abstained := 0
	for _, p := range op.Participants {
		if !p.Abstained {
			continue
		}
		abstained++
		for _, problem := range p.Problems {
			problems = append(problems, p.NodeID+": "+problem)
		}
	}
	if 2*abstained < c.voters() {
		return nil
	}
	return problems
}
