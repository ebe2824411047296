package fsm

// Deployment is the record of a commit's version in an environment. There is one for each environment, commit and digest
// (I12).
type Deployment struct {
	ID             string
	Ordinal        uint64
	Environment    string
	Commit         string
	Digest         string
	Branch         string
	PreviousCommit string
	Author         string
	AuthorEmail    string
	Message        string
	CommittedAt    int64
	ChangedFiles   uint32
	RelevantFiles  uint32
	Contributors   []Contributor
	Risk           Risk
	Plan           []byte
	Rewritten      bool
	RewrittenAway  []string
	State          DeploymentState
	Phase          Phase
	Health         Health
	InitiatedBy    string
	Created        int64
	Started        int64
	Updated        int64
	CompletedAt    int64
	Error          string
	ReasonCode     string
	Problems       []string
	History        []Transition
	Attempts       uint32
	// Activation is the index of its latest activation; 0 if never.
	Activation uint64
	// EverCompleted is set once the deployment completed. Only then can it be the target of a rollback (I7).
	EverCompleted bool
	// Policy decides about this deployment. NextPolicy takes effect with its version.
	Policy     *Policy
	NextPolicy *Policy
	// Required is the number of approvers that it needs, or 0. ApprovalReasons say why.
	Required        uint32
	ApprovalReasons []string
	Approvals       []Approval
	// AwaitingSince starts the approval timeout, unless TrialEnded is later.
	AwaitingSince int64
	// Overridden means that an admin lets it begin without approvals, window and pause.
	Overridden   bool
	SupersededBy string
	RolledBackTo string
	EstimatedMs  int64
	Services     uint32
	// DryRun means that it was staged, and not activated because of GitOps.DryRun.
	DryRun bool
	// HasVersion means that a version was uploaded for it.
	HasVersion bool
	// Imported means that it is the record of another server. It has no version, and never continues.
	Imported bool
	// Signature is the result of the check of its commits' signatures.
	Signature Signature
	// ContributorsUnknown means that the history is too long to name everybody who contributed.
	ContributorsUnknown bool
	// Participants are the responses of the nodes at the end of the latest attempt. Records of format 1 have none.
	Participants []Participant
	// Reminded means that approvers were reminded that the approval request expires soon.
	Reminded bool
	// First means that the policy in its own version counts too; see Policies.
	First bool
	// UpstreamStatus is what is known at the gate, or nil.
	UpstreamStatus *UpstreamStatus
	// Tag named the commit, if the environment follows tags.
	Tag string
	// Base is what the plan was computed against (I18). Records of earlier formats have none.
	Base *Base
	// Risks has digests of the plan's changes of Medium or more. Only the leader reads them.
	Risks []byte
	// AskedAgain says why earlier approvals do not count any more.
	AskedAgain string
	// Evidence is the status of its changes in the environment at the gate; nil until that is known.
	Evidence *Evidence
	// AfterReplaced means that its time at the gate is over, and that it needs an approval because of Evidence.Replaced.
	AfterReplaced bool
	// Head is the newest head of the branch that is known not to have dropped its commit.
	Head string
	// Corrected identifies how the head differs in its layers, or hides what it would show. If it is set, it needs an
	// approval (I21).
	Corrected string
	// DecidedRisk replaces Risk in the decision about approvals, if a new plan was riskier only by narrowing exposure.
	DecidedRisk Risk
	// InTrial suspends the approval timeout until the gate is open, or can no longer open. TrialEnded is when that was first
	// so. Formats before 6 have neither.
	InTrial    bool
	TrialEnded int64
	// NewReading means that its dialect reads the active version's files differently than they are served. It then needs
	// an approval under any policy.
	NewReading bool
	// visibleDigest is equal for versions that readers cannot tell apart. It is empty if that is unknown, as before format 12.
	visibleDigest string
	// dataRemoved means that its version is gone because an operator removed one of its data files.
	dataRemoved bool

	// Changes are the layers in which it differs from its Base, from format 13 on. From format 14 on, they are only those with
	// new data files alone, and serve to recognise feeds.
	Changes []LayerChange

	// Only format 13 has the next four fields.

	// Held names the refusal because of which it needs an approval (I39). heldWhileWaiting means that this is for good.
	Held             string
	heldWhileWaiting bool
	// suspended are the approvals that cover another head than the present one.
	suspended []Approval
	// Reverted are the first few of its layers that the head has as they are served.
	Reverted []string

	// The remaining fields exist from format 14 on.

	// Review is the latest one. It is nil until the leader has reviewed a retry, or a deployment from an earlier format.
	Review *Review
	// Decisions are the approvals and overrides of this attempt, whether or not they count now. Required, ApprovalReasons,
	// Approvals and Overridden follow from them and the Review; see tally.
	Decisions []Approval
	// WaitedAtUpgrade means that it waited for an approval or a hold when format 14 was enabled.
	WaitedAtUpgrade bool
}

var deploymentCodec = codec[Deployment]{
	textField(1, func(d *Deployment) *string { return &d.ID }),
	numberField(2, func(d *Deployment) *uint64 { return &d.Ordinal }),
	textField(3, func(d *Deployment) *string { return &d.Environment }),
	textField(4, func(d *Deployment) *string { return &d.Commit }),
	textField(5, func(d *Deployment) *string { return &d.Digest }),
	textField(6, func(d *Deployment) *string { return &d.Branch }),
	textField(7, func(d *Deployment) *string { return &d.PreviousCommit }),
	textField(8, func(d *Deployment) *string { return &d.Author }),
	textField(9, func(d *Deployment) *string { return &d.AuthorEmail }),
	textField(10, func(d *Deployment) *string { return &d.Message }),
	numberField(11, func(d *Deployment) *int64 { return &d.CommittedAt }),
	numberField(12, func(d *Deployment) *uint32 { return &d.ChangedFiles }),
	numberField(13, func(d *Deployment) *uint32 { return &d.RelevantFiles }),
	listField(14, contributorCodec, func(d *Deployment) *[]Contributor { return &d.Contributors }),
	enumField(15, len(riskNames), func(d *Deployment) *Risk { return &d.Risk }),
	blobField(16, func(d *Deployment) *[]byte { return &d.Plan }),
	flagField(17, func(d *Deployment) *bool { return &d.Rewritten }),
	textsField(18, func(d *Deployment) *[]string { return &d.RewrittenAway }),
	enumField(19, len(stateNames), func(d *Deployment) *DeploymentState { return &d.State }),
	enumField(20, len(phaseNames), func(d *Deployment) *Phase { return &d.Phase }),
	enumField(21, len(healthNames), func(d *Deployment) *Health { return &d.Health }),
	textField(22, func(d *Deployment) *string { return &d.InitiatedBy }),
	numberField(23, func(d *Deployment) *int64 { return &d.Created }),
	numberField(24, func(d *Deployment) *int64 { return &d.Started }),
	numberField(25, func(d *Deployment) *int64 { return &d.Updated }),
	numberField(26, func(d *Deployment) *int64 { return &d.CompletedAt }),
	textField(27, func(d *Deployment) *string { return &d.Error }),
	textField(28, func(d *Deployment) *string { return &d.ReasonCode }),
	textsField(29, func(d *Deployment) *[]string { return &d.Problems }),
	listField(30, transitionCodec, func(d *Deployment) *[]Transition { return &d.History }),
	numberField(31, func(d *Deployment) *uint32 { return &d.Attempts }),
	numberField(32, func(d *Deployment) *uint64 { return &d.Activation }),
	flagField(33, func(d *Deployment) *bool { return &d.EverCompleted }),
	policyField(34, func(d *Deployment) **Policy { return &d.Policy }),
	policyField(35, func(d *Deployment) **Policy { return &d.NextPolicy }),
	numberField(36, func(d *Deployment) *uint32 { return &d.Required }),
	textsField(37, func(d *Deployment) *[]string { return &d.ApprovalReasons }),
	listField(38, approvalCodec, func(d *Deployment) *[]Approval { return &d.Approvals }),
	numberField(39, func(d *Deployment) *int64 { return &d.AwaitingSince }),
	flagField(40, func(d *Deployment) *bool { return &d.Overridden }),
	textField(41, func(d *Deployment) *string { return &d.SupersededBy }),
	textField(42, func(d *Deployment) *string { return &d.RolledBackTo }),
	numberField(43, func(d *Deployment) *int64 { return &d.EstimatedMs }),
	numberField(44, func(d *Deployment) *uint32 { return &d.Services }),
	flagField(45, func(d *Deployment) *bool { return &d.DryRun }),
	flagField(46, func(d *Deployment) *bool { return &d.HasVersion }),
	flagField(47, func(d *Deployment) *bool { return &d.Imported }),
	inlineField(48, signatureCodec, func(d *Deployment) *Signature { return &d.Signature }),
	flagField(49, func(d *Deployment) *bool { return &d.ContributorsUnknown }),
	listField(50, participantCodec, func(d *Deployment) *[]Participant { return &d.Participants }),
	flagField(51, func(d *Deployment) *bool { return &d.Reminded }),
	flagField(52, func(d *Deployment) *bool { return &d.First }),
	optionalField(53, upstreamStatusCodec, func(d *Deployment) **UpstreamStatus { return &d.UpstreamStatus }),
	textField(54, func(d *Deployment) *string { return &d.Tag }),
	optionalField(55, baseCodec, func(d *Deployment) **Base { return &d.Base }),
	blobField(56, func(d *Deployment) *[]byte { return &d.Risks }),
	textField(57, func(d *Deployment) *string { return &d.AskedAgain }),
	optionalField(58, evidenceCodec, func(d *Deployment) **Evidence { return &d.Evidence }),
	flagField(59, func(d *Deployment) *bool { return &d.AfterReplaced }),
	textField(60, func(d *Deployment) *string { return &d.Head }),
	textField(61, func(d *Deployment) *string { return &d.Corrected }),
	enumField(62, len(riskNames), func(d *Deployment) *Risk { return &d.DecidedRisk }),
	flagField(63, func(d *Deployment) *bool { return &d.InTrial }),
	numberField(64, func(d *Deployment) *int64 { return &d.TrialEnded }),
	textField(65, func(d *Deployment) *string { return &d.visibleDigest }),
	flagField(66, func(d *Deployment) *bool { return &d.dataRemoved }),
	flagField(67, func(d *Deployment) *bool { return &d.NewReading }),
	listField(68, layerChangeCodec, func(d *Deployment) *[]LayerChange { return &d.Changes }),
	textField(69, func(d *Deployment) *string { return &d.Held }),
	flagField(70, func(d *Deployment) *bool { return &d.heldWhileWaiting }),
	listField(71, approvalCodec, func(d *Deployment) *[]Approval { return &d.suspended }),
	textsField(72, func(d *Deployment) *[]string { return &d.Reverted }),
	optionalField(73, reviewCodec, func(d *Deployment) **Review { return &d.Review }),
	listField(74, approvalCodec, func(d *Deployment) *[]Approval { return &d.Decisions }),
	flagField(75, func(d *Deployment) *bool { return &d.WaitedAtUpgrade }),
}

// Base is the activation and the holds against which a plan was computed.
type Base struct {
	Activation uint64
	Digest     string
	// Holds is the environment's HoldsRevision.
	Holds uint64
}

var baseCodec = codec[Base]{
	numberField(1, func(b *Base) *uint64 { return &b.Activation }),
	textField(2, func(b *Base) *string { return &b.Digest }),
	numberField(3, func(b *Base) *uint64 { return &b.Holds }),
}

var signatureCodec = codec[Signature]{
	textField(1, func(s *Signature) *string { return &s.Status }),
	textField(2, func(s *Signature) *string { return &s.Commit }),
	textField(3, func(s *Signature) *string { return &s.Signer }),
	textField(4, func(s *Signature) *string { return &s.Key }),
	textField(5, func(s *Signature) *string { return &s.Detail }),
}

// Contributor is a person who contributed to the commits of a deployment.
type Contributor struct {
	Name, Email, Role string
	// Commit is the newest commit of this person that changes the environment. Earlier formats have none.
	Commit string
}

var contributorCodec = codec[Contributor]{
	textField(1, func(c *Contributor) *string { return &c.Name }),
	textField(2, func(c *Contributor) *string { return &c.Email }),
	textField(3, func(c *Contributor) *string { return &c.Role }),
	textField(4, func(c *Contributor) *string { return &c.Commit }),
}

// Transition is one line of a deployment's history.
type Transition struct {
	From, To DeploymentState
	Phase    Phase
	At       int64
	Message  string
}

var transitionCodec = codec[Transition]{
	enumField(1, len(stateNames), func(t *Transition) *DeploymentState { return &t.From }),
	enumField(2, len(stateNames), func(t *Transition) *DeploymentState { return &t.To }),
	enumField(3, len(phaseNames), func(t *Transition) *Phase { return &t.Phase }),
	numberField(4, func(t *Transition) *int64 { return &t.At }),
	textField(5, func(t *Transition) *string { return &t.Message }),
}

// Activation is one period in which an environment served a version.
type Activation struct {
	Environment  string
	Index        uint64
	Epoch        uint64
	Kind         Kind
	DeploymentID string
	Commit       string
	Digest       string
	At           int64
	Reason       string
	Actor        string
	// RaftIndex is the log entry that decided it.
	RaftIndex uint64
	// failed means that its verification failed.
	failed bool
	// visibleDigest is that of its deployment, whose record may be gone.
	visibleDigest string
	// rolledForward means that it is a rollback which took back the rollback before it, and so undid nothing.
	rolledForward bool
	// setBackTo is the time to which a correction of the clock has set it back for the gates, or 0.
	setBackTo int64
}

// trialTime returns the time of an activation as trials and gates count it. A correction sets that back with them,
// and keeps At.
func (a *Activation) trialTime() int64 { return orDefault(a.setBackTo, a.At) }

var activationCodec = codec[Activation]{
	textField(1, func(a *Activation) *string { return &a.Environment }),
	numberField(2, func(a *Activation) *uint64 { return &a.Index }),
	numberField(3, func(a *Activation) *uint64 { return &a.Epoch }),
	enumField(4, len(kindNames), func(a *Activation) *Kind { return &a.Kind }),
	textField(5, func(a *Activation) *string { return &a.DeploymentID }),
	textField(6, func(a *Activation) *string { return &a.Commit }),
	textField(7, func(a *Activation) *string { return &a.Digest }),
	numberField(8, func(a *Activation) *int64 { return &a.At }),
	textField(9, func(a *Activation) *string { return &a.Reason }),
	textField(10, func(a *Activation) *string { return &a.Actor }),
	numberField(11, func(a *Activation) *uint64 { return &a.RaftIndex }),
	flagField(12, func(a *Activation) *bool { return &a.failed }),
	textField(13, func(a *Activation) *string { return &a.visibleDigest }),
	flagField(14, func(a *Activation) *bool { return &a.rolledForward }),
	numberField(15, func(a *Activation) *int64 { return &a.setBackTo }),
}

// Hold sets a version aside: it keeps polls from proposing the version again.
type Hold struct {
	Environment  string
	Digest       string
	Commit       string
	Reason       string
	DeploymentID string
	Since        int64
	// HasLayers means that the layers which were refused with it got holds of their own, from format 13 on.
	HasLayers bool
}

// IsRefusal reports whether a person rejected, cancelled or rolled back the version. h may be nil.
func (h *Hold) IsRefusal() bool {
	return h != nil && (h.Reason == "rejected" || h.Reason == "cancelled" || h.Reason == holdRolledBack)
}

// Reviewable reports whether a newer build may find the version valid. Holds after a decision or a rollback stay.
func (h *Hold) Reviewable() bool {
	return h.Reason == "policy_invalid" || h.Reason == "validation_failed"
}

var holdCodec = codec[Hold]{
	textField(1, func(h *Hold) *string { return &h.Environment }),
	textField(2, func(h *Hold) *string { return &h.Digest }),
	textField(3, func(h *Hold) *string { return &h.Commit }),
	textField(4, func(h *Hold) *string { return &h.Reason }),
	textField(5, func(h *Hold) *string { return &h.DeploymentID }),
	numberField(6, func(h *Hold) *int64 { return &h.Since }),
	flagField(7, func(h *Hold) *bool { return &h.HasLayers }),
}
