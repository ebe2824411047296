package fsm

import (
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// createDeployment records a commit's version: once for each environment, commit and digest, however many leaders saw it
// (I12).
func (c *change) createDeployment(command *pb.CreateDeployment) (Result, error) {
	env, err := c.fenced(command.GetEnvironment(), command.GetExpectedSequence())
	if err != nil {
		return Result{}, err
	}
	held := c.holds.get(join(env.Name, holdDigest(command.GetCommit(), command.GetDigest(), command.GetReasonCode())))
	reviewed := c.meta.Format >= format.RewriteReview && len(command.GetProblems()) == 0 && held != nil && held.Reviewable()
	if held != nil && !reviewed {
		return Result{}, refuse(ClassPrecondition, CodeHeld, "digest is held since deployment %s: %s", held.DeploymentID, held.Reason)
	}
	c.earlierBegins = command.GetEarlierBeginsMs()
	c.corrections = command.GetCorrections()
	if c.meta.Format >= format.Reviews && len(command.GetProblems()) == 0 {
		if err := c.checkFence(env.Name, command.GetReview()); err != nil {
			return Result{}, err
		}
		c.upcomingReviews = command.GetOtherReviews()
	}
	d, err := c.record(env, command)
	if err != nil {
		return Result{}, err
	}
	if c.meta.Format >= format.RewriteReview && len(command.GetProblems()) == 0 {
		c.lift(env, d) // only a hold that is Reviewable can be left
		c.liftReviewed(env, d)
	}
	c.release(env.Name)
	env.CurrentID = d.ID
	env.Counters.Total++
	problems := command.GetProblems()
	if !refusedForSignature(command.GetReasonCode()) {
		c.noteHeadRead(env, command.GetCommit(), command.GetDigest())
	}
	switch {
	case len(problems) == 0:
		err = c.queue(env, d, command.GetReview())
	case d.State == StateNone:
		d.Problems = problems
		err = c.fail(env, d, command.GetReasonCode(), problems[0])
	default:
		c.failAgain(env, d, command)
	}
	if err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.decide(env)
	return result(env, d.ID), nil
}

// queue lets a new deployment wait, and then records what its commit means for the others that still do.
func (c *change) queue(env *Environment, d *Deployment, review *pb.ReviewValue) error {
	d.Decisions = nil
	if err := c.await(env, d, review); err != nil {
		return err
	}
	if err := c.correct(env); err != nil {
		return err
	}
	return c.setReviews(env, c.upcomingReviews)
}

// failAgain records that a commit which was read again still fails its checks. It holds the version again, or the commit
// if that could not be read this time.
func (c *change) failAgain(env *Environment, d *Deployment, command *pb.CreateDeployment) {
	d.Problems = command.GetProblems()
	d.ReasonCode = command.GetReasonCode()
	d.Error = d.Problems[0]
	c.appendHistory(d, d.State, PhaseNone, "read again: "+d.Error)
	c.audit("deployment.failed", env.Name, d.ID, d.ReasonCode, d.Error)
	c.emitDeployment(d, Event{Kind: EventFailed, Reason: d.Error})
	refused := *d
	refused.Digest = command.GetDigest()
	c.hold(env, &refused, d.ReasonCode)
	env.Counters.Failure++
	c.deployments.put(d)
}

// record returns the record for a commit and its digest. It is a new one, unless
// there was an earlier attempt whose hold was lifted, or the branch came back to
// the commit: a second record would hide what became of the first attempt.
func (c *change) record(env *Environment, command *pb.CreateDeployment) (*Deployment, error) {
	fresh := len(command.GetProblems()) == 0
	if fresh {
		if err := c.deployable(env, command); err != nil {
			return nil, err
		}
	}
	known := recordOf(c.deployments.by(byVersion), env.Name, command.GetCommit(), command.GetDigest())
	if known != nil && !mayRepeat(env, known) {
		return nil, refuse(ClassExists, CodeRecorded, "deployment %s is recorded already", known.ID)
	}
	id, err := c.newID(env.Name, command.GetIdStem())
	if err != nil {
		return nil, err
	}
	d := &Deployment{ID: id, Ordinal: c.ordinal(), Created: c.now()}
	if known != nil {
		d = c.repeated(known, fresh)
	}
	if d.Digest == "" || command.GetDigest() != "" { // else the record keeps what was known when the commit could be read
		fill(d, env.Name, command)
		c.recordTag(env, d, command.GetTag())
	}
	c.stripUnsupported(d.NextPolicy)
	d.Policy = effectivePolicy(c.meta.Settings, env, env.Name)
	if !fresh {
		return d, nil
	}
	d.HasVersion = true
	if c.meta.Format >= format.VisibleTargets {
		d.visibleDigest = command.GetForm()
	}
	c.notePlan(env, d, command)
	return d, c.move(d, Pending, origin(d))
}

// origin says where a version comes from. For a rewritten branch it names both commits, so that the audit shows them
// (I13).
func origin(d *Deployment) string {
	if d.Tag != "" {
		return taggedOrigin(d) + signedBy(d)
	}
	if !d.Rewritten {
		return "commit " + short(d.Commit) + " on branch " + d.Branch + signedBy(d)
	}
	return "branch " + d.Branch + " was rewritten: commit " + d.Commit + " does not follow the deployed " + d.PreviousCommit + signedBy(d)
}

// signedBy says for the audit who signed a commit, or that it was accepted without a good signature.
func signedBy(d *Deployment) string {
	switch d.Signature.Status {
	case "":
		return ""
	case SignatureGood:
		return ", signed by " + d.Signature.Signer + " (" + d.Signature.Key + ")"
	default:
		return ", signature: " + d.Signature.Status
	}
}

// mayRepeat reports whether there may be another attempt at a deployment: if it
// failed or was rolled back, or if the branch came back to its commit. The
// active deployment needs no other attempt.
func mayRepeat(env *Environment, d *Deployment) bool {
	switch d.State {
	case Failed, RolledBack:
		return true
	case Completed, Superseded:
		return env.Active == nil || env.Active.DeploymentID != d.ID
	default:
		return false
	}
}

// repeated prepares an earlier record for another attempt. It gets a new
// ordinal, so that it supersedes the deployments that were created in between.
func (c *change) repeated(known *Deployment, fresh bool) *Deployment {
	d := *known
	c.deployments.drop(known.ID) // its key changes if its digest is known by now
	if fresh {
		d.Ordinal = c.ordinal()
		d.SupersededBy = ""
	}
	return &d
}

func (c *change) deployable(env *Environment, command *pb.CreateDeployment) error {
	digest := command.GetDigest()
	if err := c.checkSignature(env.Name, signatureOf(command.GetSignature())); err != nil {
		return err
	}
	if from := command.GetPreviousCommit(); from != "" && from != env.DeployedCommit() {
		return refuse(ClassAborted, CodeStaleBase, "compared with commit %s, and environment %q is in step with %s", short(from), env.Name, short(env.DeployedCommit()))
	}
	if c.versions.get(digest) == nil {
		return refuse(ClassPrecondition, CodeNoContent, "the content %s is not uploaded", short(digest))
	}
	if err := c.checkReplicated(c.versions.get(digest), command.GetVoters()); err != nil {
		return err
	}
	if env.Active != nil && env.Active.Digest == digest && env.Operation == nil {
		return refuse(ClassExists, CodeActive, "the content %s is active already", short(digest))
	}
	if env.Operation != nil && c.operationInvolves(env.Operation, digest) {
		return refuse(ClassExists, CodeInFlight, "the content %s is being applied, or rolled away from", short(digest))
	}
	for w := range c.waiting(env) {
		if w.Digest == digest {
			return refuse(ClassExists, CodeInFlight, "the content %s waits as deployment %s", short(digest), w.ID)
		}
	}
	return nil
}

// operationInvolves reports whether an operation applies a version, or is a rollback that leaves it and will hold it.
func (c *change) operationInvolves(op *Operation, digest string) bool {
	subject := c.deployments.get(op.DeploymentID)
	return op.Digest == digest || (subject != nil && subject.Digest == digest)
}

// DeployedCommit returns the newest commit that is known to have the active version, or "" before the first activation.
// A branch counts as rewritten if its head does not descend from this commit (I13).
func (e *Environment) DeployedCommit() string {
	if e.Active != nil && e.SyncedCommit == "" {
		return e.Active.Commit
	}
	return e.SyncedCommit
}

func fill(d *Deployment, environment string, m *pb.CreateDeployment) {
	d.Environment = environment
	d.Commit = m.GetCommit()
	d.Digest = m.GetDigest()
	d.Branch = m.GetBranch()
	d.PreviousCommit = m.GetPreviousCommit()
	d.Author = m.GetAuthor()
	d.AuthorEmail = m.GetAuthorEmail()
	d.Message = m.GetMessage()
	d.CommittedAt = m.GetCommittedAtMs()
	d.ChangedFiles = m.GetChangedFiles()
	d.RelevantFiles = m.GetRelevantFiles()
	d.Risk = Risk(m.GetRisk())
	d.Plan = m.GetPlan()
	d.Rewritten = m.GetRewritten()
	d.RewrittenAway = m.GetRewrittenAway()
	d.NextPolicy = policyOf(m.GetNextPolicy())
	d.EstimatedMs = m.GetEstimatedMs()
	d.Services = m.GetServices()
	d.Signature = signatureOf(m.GetSignature())
	d.ContributorsUnknown = m.GetContributorsUnknown()
	d.InitiatedBy = m.GetInitiatedBy()
	if d.InitiatedBy == "" {
		d.InitiatedBy = Watcher
	}
	d.Contributors = contributorsOf(m.GetContributors())
	d.Problems = nil
	d.Error = ""
	d.ReasonCode = ""
	d.RolledBackTo = ""
	d.Overridden = false
	d.DryRun = false
	d.UpstreamStatus = nil
	d.Base = nil
}

func contributorsOf(values []*pb.ContributorValue) (list []Contributor) {
	for _, p := range values {
		list = append(list, Contributor{Name: p.GetName(), Email: p.GetEmail(), Role: p.GetRole(), Commit: p.GetCommit()})
	}
	return list
}

// liftReviewed drops the holds that an earlier build put on a commit which is valid now. It gave the files another digest.
func (c *change) liftReviewed(env *Environment, d *Deployment) {
	for h := range c.holds.all(env.Name + "\x00") {
		if c.meta.Format >= format.RewriteReviewByCommit && h.Commit == d.Commit && h.Reviewable() {
			c.holds.drop(join(env.Name, h.Digest))
		}
	}
}

// newID generates <environment>-<yyyyMMdd>-<HHmmss>, with -2, -3 on a collision. The stem comes with the command: there
// is no calendar here.
func (c *change) newID(environment, stem string) (string, error) {
	if !strings.HasPrefix(stem, environment+"-") || len(stem) != len(environment)+len("-20060102-150405") {
		return "", refuse(ClassInvalid, CodeBadID, "deployment id %q does not fit environment %q", stem, environment)
	}
	id := stem
	for n := 2; c.deployments.get(id) != nil; n++ {
		id = stem + "-" + strconv.Itoa(n)
	}
	return id, nil
}

func short(sha string) string {
	if len(sha) > 7 {
		return sha[:7]
	}
	return sha
}
