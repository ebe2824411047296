package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The steps in which a node processes data files.
const (
	StepTransfer = "transfer"
	StepImport   = "import"
)

// MaxDataWorkMs is how long the transfer of a commit's files may take, and how long progress extends the staging
// deadline.
const MaxDataWorkMs = 60 * 60 * 1000

// recordProgress records a node's progress for display. Until a majority has staged, it also gives the operation its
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
		return Result{}, refuse(ClassAborted, CodeStaleOperation, "nothing of environment %q waits for data files", env.Name)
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

// abstain marks the participants that have no room for the data files. Their responses count neither for nor against.
func (c *change) abstain(op *Operation, responses []*pb.AnswerValue) {
	if c.meta.Format < format.StagingProgress {
		return
	}
	for _, a := range responses {
		for i := range op.Participants {
			if p := &op.Participants[i]; p.NodeID == a.GetNodeId() && p.Incarnation == a.GetIncarnation() {
				p.Abstained = a.GetAbstained()
			}
		}
	}
}

// abstentions returns the problems that the participants without disk space reported, if the other voters are no majority.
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
