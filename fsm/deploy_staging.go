package fsm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// beginStaging starts a deployment, or gives a rollback its participants: the
// voters that are available at this point of the log.
func (c *change) beginStaging(command *pb.BeginStaging) (Result, error) {
	env, err := c.fenced(command.GetEnvironment(), command.GetExpectedSequence())
	if err != nil {
		return Result{}, err
	}
	participants, err := c.participants(command)
	if err != nil {
		return Result{}, err
	}
	if env.Operation == nil {
		err = c.beginDeployment(env, command)
	} else if env.Operation.Phase != PhaseNone || env.Operation.Gated {
		err = refuse(ClassPrecondition, CodeBusy, "environment %q applies deployment %s", env.Name, env.Operation.DeploymentID)
	}
	if err != nil {
		return Result{}, err
	}
	op := *env.Operation
	target := c.deployments.get(op.TargetID)
	op.Phase = Staging
	op.Participants = participants
	op.Deadline = c.now() + c.policyOf(env, target).stagingTimeout()
	env.Operation = &op
	if env.Health != Unhealthy {
		env.Health = Progressing
		env.HealthMessage = ""
	}
	c.retain(env)
	c.decide(env)
	r := result(env, op.DeploymentID)
	r.Value = op.ID
	return r, nil
}

func (c *change) policyOf(env *Environment, d *Deployment) *Policy {
	if d != nil && d.Policy != nil {
		return d.Policy
	}
	return effectivePolicy(c.meta.Settings, env, env.Name)
}

// participants checks the leader's list against the replicated statuses.
func (c *change) participants(command *pb.BeginStaging) ([]Participant, error) {
	var participants []Participant
	for _, p := range command.GetParticipants() {
		n := c.nodes.get(p.GetNodeId())
		if n == nil || !n.Available || n.Incarnation != p.GetIncarnation() || !slices.Contains(command.GetVoters(), n.ID) {
			return nil, refuse(ClassAborted, CodeStaleParticipants, "node %q is not an available voter", p.GetNodeId())
		}
		participants = append(participants, Participant{NodeID: n.ID, Incarnation: n.Incarnation})
	}
	for _, id := range command.GetVoters() {
		n := c.nodes.get(id)
		named := slices.ContainsFunc(participants, func(p Participant) bool { return p.NodeID == id })
		if n != nil && n.Available && !named {
			return nil, refuse(ClassAborted, CodeStaleParticipants, "available voter %q is missing", id)
		}
	}
	if len(participants)*2 <= len(command.GetVoters()) {
		return nil, refuse(ClassPrecondition, CodeNoMajority, "%d of %d voters are available", len(participants), len(command.GetVoters()))
	}
	return participants, nil
}

// beginDeployment checks everything that can keep a deployment waiting, except
// the window of its policy. The leader has checked that, because there is no
// calendar here.
func (c *change) beginDeployment(env *Environment, command *pb.BeginStaging) error {
	id := command.GetDeploymentId()
	known := c.deployments.get(id)
	if known == nil || known.Environment != env.Name || known.State != Pending {
		return refuse(ClassPrecondition, CodeWrongState, "deployment %q is not pending", id)
	}
	d := *known
	var ends []RefusalEnd
	if c.meta.Format >= format.Reviews {
		if err := c.checkFence(env.Name, command.GetReview()); err != nil {
			return err
		}
		c.applyReview(&d, command.GetReview())
		ends = refusalEndsOf(command.GetEnds())
	}
	if err := c.rules().mayBegin(env, &d); err != nil {
		return err
	}
	d.Attempts++
	d.Started = c.now()
	d.DryRun = false
	if err := c.move(&d, Applying, "attempt "+fmt.Sprint(d.Attempts)); err != nil {
		return err
	}
	d.Phase = Staging
	d.History[len(d.History)-1].Phase = Staging // the line is new: nobody shares it yet
	c.deployments.put(&d)
	c.dequeue(env, d.ID)
	if err := c.supersedeOlder(env, &d); err != nil {
		return err
	}
	env.CurrentID = d.ID
	env.Operation = &Operation{
		ID: c.entry.Index, Kind: Deploy, DeploymentID: d.ID, TargetID: d.ID,
		Digest: d.Digest, Begun: c.now(), Actor: d.InitiatedBy, Services: d.Services, Ends: ends,
	}
	return nil
}

// operation returns an environment's operation for a change, if it still has this id and is in one of the phases.
func (c *change) operation(name string, sequence, id uint64, phases ...Phase) (*Environment, *Operation, error) {
	env, err := c.fenced(name, sequence)
	if err != nil {
		return nil, nil, err
	}
	if env.Operation == nil || env.Operation.ID != id || !slices.Contains(phases, env.Operation.Phase) {
		return nil, nil, refuse(ClassAborted, CodeStaleOperation, "operation %d of environment %q is over", id, name)
	}
	op := *env.Operation
	op.Participants = slices.Clone(op.Participants)
	env.Operation = &op
	return env, &op, nil
}

// recordStaging records all responses that a leader collected. The deployment fails if an available participant that is
// not skipped rejected the version, or did not respond before the deadline.
func (c *change) recordStaging(command *pb.RecordStaging) (Result, error) {
	env, op, err := c.operation(command.GetEnvironment(), command.GetExpectedSequence(), command.GetOperation(), Staging, Activating)
	if err != nil {
		return Result{}, err
	}
	op.recordResponse(command.GetAnswers(), func(p *Participant) *Answer { return &p.Staged })
	c.abstain(op, command.GetAnswers())
	if op.Phase == Activating {
		c.addLateParticipants(op, command.GetAnswers())
	}
	if command.GetServices() > 0 {
		op.Services = command.GetServices()
	}
	late := c.skipInStaging(env, op, command)
	code, problems := c.stagingFault(op, late)
	if failed := command.GetFailedChecks(); len(failed) > 0 && c.meta.Format >= format.DatabaseRows && op.Kind == Deploy {
		code = ReasonCheckFailed
		problems = failed
	}
	switch {
	case code != "":
		err = c.stagingFailed(env, op, code, problems)
	case op.Phase == Activating || !c.allStaged(op):
	case c.meta.Settings.DryRun && op.Kind == Deploy:
		err = c.finishDryRun(env, op)
	default:
		op.Phase = Activating
		c.recordPhase(op, Activating, fmt.Sprintf("staged on %d nodes", countStaged(op)))
	}
	if err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.decide(env)
	return result(env, op.DeploymentID), nil
}

// recordResponse records the responses of the participants. A node whose data directory has changed since is no longer
// a participant.
func (op *Operation) recordResponse(responses []*pb.AnswerValue, field func(*Participant) *Answer) {
	for _, a := range responses {
		for i := range op.Participants {
			p := &op.Participants[i]
			if p.NodeID != a.GetNodeId() || p.Incarnation != a.GetIncarnation() {
				continue
			}
			*field(p) = AnswerNo
			if a.GetAccepted() {
				*field(p) = AnswerYes
			}
			p.Problems = a.GetProblems()
		}
	}
}

// addLateParticipants adds nodes that came back after staging began and have staged the version since. If participants failed, the
// majority may need them. They cannot reject it.
func (c *change) addLateParticipants(op *Operation, responses []*pb.AnswerValue) {
	for _, a := range responses {
		joined := Participant{NodeID: a.GetNodeId(), Incarnation: a.GetIncarnation(), Staged: AnswerYes}
		if !a.GetAccepted() || !c.rules().counts(&joined) {
			continue
		}
		i := slices.IndexFunc(op.Participants, func(p Participant) bool { return p.NodeID == joined.NodeID })
		switch {
		case i < 0:
			op.Participants = append(op.Participants, joined)
		case op.Participants[i].Incarnation != joined.Incarnation:
			op.Participants[i] = joined
		}
	}
}

// involves reports whether an operation leaves or activates a deployment, or its version.
func (op *Operation) involves(d *Deployment) bool {
	return op.DeploymentID == d.ID || op.TargetID == d.ID || op.Digest == d.Digest
}

func (c *change) allStaged(op *Operation) bool {
	for i := range op.Participants {
		if p := &op.Participants[i]; p.Staged != AnswerYes && c.rules().counts(p) {
			return false
		}
	}
	return true
}

func countStaged(op *Operation) int {
	n := 0
	for _, p := range op.Participants {
		if p.Staged == AnswerYes {
			n++
		}
	}
	return n
}

func (c *change) stagingFault(op *Operation, late bool) (code string, problems []string) {
	var silent []string
	for i := range op.Participants {
		p := &op.Participants[i]
		switch {
		case !c.rules().counts(p):
		case p.Staged == AnswerNo:
			code = "staging_rejected"
			for _, problem := range p.Problems {
				problems = append(problems, p.NodeID+": "+problem)
			}
		case p.Staged == AnswerNone:
			silent = append(silent, p.NodeID)
		}
	}
	full := c.abstentions(op)
	switch {
	case code != "":
		return code, problems
	case len(full) > 0:
		return string(CodeNoRoom), full
	case late && len(silent) > 0:
		return "staging_timeout", []string{"no answer at the deadline from " + strings.Join(silent, ", ")}
	case late && op.Phase == Activating:
		return "no_majority", []string{"no majority of the voters staged it before the deadline"}
	default:
		return "", nil
	}
}

// failedInStaging reports whether a deployment began, and failed before its activation.
func failedInStaging(d *Deployment) bool {
	code := d.ReasonCode
	if code == ReasonCheckFailed {
		return d.HasVersion // the checks of files fail a commit before its version is stored
	}
	return code == "staging_rejected" || code == "staging_timeout" || code == "no_majority" || code == string(CodeNoRoom)
}

// stagingFailed ends an operation whose version was not activated.
func (c *change) stagingFailed(env *Environment, op *Operation, code string, problems []string) error {
	known := c.deployments.get(op.DeploymentID)
	message := code
	if len(problems) > 0 {
		message = problems[0]
	}
	defer c.close(env, op, false, message)
	if known == nil {
		return nil
	}
	d := *known
	switch {
	case op.Kind == Deploy:
		d.Problems = problems
		return c.fail(env, &d, code, message)
	case d.State == Applying:
		return c.rollbackFailed(env, &d, message)
	default:
		c.audit("deployment.rollback_failed", env.Name, d.ID, code, message)
		c.emitDeployment(&d, Event{Kind: EventFailed, RollbackTo: op.TargetID, Reason: message})
		return nil
	}
}

// finishDryRun returns a deployment to Pending after every participant staged
// it.
func (c *change) finishDryRun(env *Environment, op *Operation) error {
	message := fmt.Sprintf("dry run: staged on %d nodes, nothing was activated", countStaged(op))
	d := *c.deployments.get(op.DeploymentID)
	d.DryRun = true
	if err := c.move(&d, Pending, message); err != nil {
		return err
	}
	c.deployments.put(&d)
	env.Waiting = append(slices.Clone(env.Waiting), d.ID)
	c.close(env, op, true, message)
	return nil
}

// close ends an operation. From now on the reports of the nodes decide about the health again.
func (c *change) close(env *Environment, op *Operation, ok bool, message string) {
	env.Operation = nil
	env.LastOutcome = c.outcomeOf(op, ok, message)
	c.recordRollback(env.Name, env.LastOutcome)
	if env.Health == Progressing {
		env.Health = HealthUnknown
	}
	c.assess(env)
	c.storeResponses(op)
	c.releaseServed(env)
}

func (c *change) outcomeOf(op *Operation, ok bool, message string) *Outcome {
	return &Outcome{
		Operation: op.ID, Kind: op.Kind, DeploymentID: op.DeploymentID, TargetID: op.TargetID,
		OK: ok, Message: message, At: c.now(),
	}
}

// storeResponses stores the responses of the nodes in the record of the deployment.
func (c *change) storeResponses(op *Operation) {
	known := c.deployments.get(op.DeploymentID)
	if c.meta.Format < format.ParticipantResults || op.Kind != Deploy || known == nil {
		return
	}
	d := *known
	d.Participants = slices.Clone(op.Participants)
	c.deployments.put(&d)
}

// recordPhase writes a phase into the deployment's history; a rollback's phases all show as RollingBack.
func (c *change) recordPhase(op *Operation, phase Phase, message string) {
	known := c.deployments.get(op.DeploymentID)
	if known == nil || known.State != Applying {
		return
	}
	if op.Kind == Rollback {
		phase = RollingBack
	}
	d := *known
	c.enter(&d, phase, message)
	c.deployments.put(&d)
}
