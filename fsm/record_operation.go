package fsm

// Operation is the work of bringing one version onto the nodes.
type Operation struct {
	// ID is the raft index at which it began.
	ID   uint64
	Kind Kind
	// DeploymentID is the deployment that is deployed or rolled back. TargetID is the deployment whose version is
	// activated.
	DeploymentID string
	TargetID     string
	Digest       string
	Phase        Phase
	// Gated means that a rollback waits for approvals. It has no participants yet.
	Gated     bool
	Approvals []Approval
	Begun     int64
	// Deadline is when the phase times out.
	Deadline        int64
	Participants    []Participant
	ActivationIndex uint64
	Automatic       bool
	Actor           string
	Reason          string
	// Cause is the reason of an automatic rollback.
	Cause    string
	Services uint32
	// Progress has the nodes for which the data files take a while.
	Progress []Progress
	// Layers narrow the refusal of a rollback. Ends is what a deployment ends by completing. Both exist from format 14 on.
	Layers []string
	Ends   []RefusalEnd
	// Republish means that a rollback withholds nothing. It exists from format 14 on.
	Republish bool
}

var operationCodec = codec[Operation]{
	numberField(1, func(o *Operation) *uint64 { return &o.ID }),
	enumField(2, len(kindNames), func(o *Operation) *Kind { return &o.Kind }),
	textField(3, func(o *Operation) *string { return &o.DeploymentID }),
	textField(4, func(o *Operation) *string { return &o.TargetID }),
	textField(5, func(o *Operation) *string { return &o.Digest }),
	enumField(6, len(phaseNames), func(o *Operation) *Phase { return &o.Phase }),
	flagField(7, func(o *Operation) *bool { return &o.Gated }),
	listField(8, approvalCodec, func(o *Operation) *[]Approval { return &o.Approvals }),
	numberField(9, func(o *Operation) *int64 { return &o.Begun }),
	numberField(10, func(o *Operation) *int64 { return &o.Deadline }),
	listField(11, participantCodec, func(o *Operation) *[]Participant { return &o.Participants }),
	numberField(12, func(o *Operation) *uint64 { return &o.ActivationIndex }),
	flagField(13, func(o *Operation) *bool { return &o.Automatic }),
	textField(14, func(o *Operation) *string { return &o.Actor }),
	textField(15, func(o *Operation) *string { return &o.Reason }),
	textField(16, func(o *Operation) *string { return &o.Cause }),
	numberField(17, func(o *Operation) *uint32 { return &o.Services }),
	listField(18, progressCodec, func(o *Operation) *[]Progress { return &o.Progress }),
	textsField(19, func(o *Operation) *[]string { return &o.Layers }),
	listField(20, refusalEndCodec, func(o *Operation) *[]RefusalEnd { return &o.Ends }),
	flagField(21, func(o *Operation) *bool { return &o.Republish }),
}

// Answer is the response of a participant.
type Answer uint8

// The responses of a participant to staging and to verification.
const (
	AnswerNone Answer = iota
	AnswerYes
	AnswerNo
)

// Participant is a voter that was available when staging began.
type Participant struct {
	NodeID      string
	Incarnation string
	Staged      Answer
	Verified    Answer
	Problems    []string
	// Abstained means that it has no room for the data files, or that its imports are killed.
	Abstained bool
	// Lagging means that the operation went on without it, so its responses do not count.
	Lagging bool
}

var participantCodec = codec[Participant]{
	textField(1, func(p *Participant) *string { return &p.NodeID }),
	textField(2, func(p *Participant) *string { return &p.Incarnation }),
	enumField(3, int(AnswerNo)+1, func(p *Participant) *Answer { return &p.Staged }),
	enumField(4, int(AnswerNo)+1, func(p *Participant) *Answer { return &p.Verified }),
	textsField(5, func(p *Participant) *[]string { return &p.Problems }),
	flagField(6, func(p *Participant) *bool { return &p.Abstained }),
	flagField(7, func(p *Participant) *bool { return &p.Lagging }),
}

// Outcome is the end of an operation.
type Outcome struct {
	Operation    uint64
	Kind         Kind
	DeploymentID string
	TargetID     string
	OK           bool
	Message      string
	At           int64
}

var outcomeCodec = codec[Outcome]{
	numberField(1, func(o *Outcome) *uint64 { return &o.Operation }),
	enumField(2, len(kindNames), func(o *Outcome) *Kind { return &o.Kind }),
	textField(3, func(o *Outcome) *string { return &o.DeploymentID }),
	textField(4, func(o *Outcome) *string { return &o.TargetID }),
	flagField(5, func(o *Outcome) *bool { return &o.OK }),
	textField(6, func(o *Outcome) *string { return &o.Message }),
	numberField(7, func(o *Outcome) *int64 { return &o.At }),
}

// Approval is one approver's decision.
type Approval struct {
	Approver string
	At       int64
	Comment  string
	// correction is the deployment's Corrected at that time, in format 13.
	correction string
	// Keys are those of the review that it answered, and Override means that it needs no further approver. Only the
	// Decisions of a deployment have them.
	Keys     []string
	Override bool
}

var approvalCodec = codec[Approval]{
	textField(1, func(a *Approval) *string { return &a.Approver }),
	numberField(2, func(a *Approval) *int64 { return &a.At }),
	textField(3, func(a *Approval) *string { return &a.Comment }),
	textField(4, func(a *Approval) *string { return &a.correction }),
	textsField(5, func(a *Approval) *[]string { return &a.Keys }),
	flagField(6, func(a *Approval) *bool { return &a.Override }),
}
