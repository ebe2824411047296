package fsm

// CapturedTable is a database table of which an environment serves captures. It is state of the data source, and no part
// of a version: it has its own sequence, so that tables and deployments do not wait for each other (I28).
type CapturedTable struct {
	// Name is the id of the data source, a colon, and the table.
	Environment, Name string
	// Sequence counts the decisions about the table (I10).
	Sequence uint64
	// Use is how the active version reads the table, and Previous how the version before it did. Each is nil if that
	// version does not capture the table.
	Use, Previous *TableUse
	// Waiting is the capture that is Pending or AwaitingApproval, or "".
	Waiting string
	// AfterRollback makes every capture need approval, until one is approved.
	AfterRollback bool
	// Requested is the Raft index of the newest request for a read, and Requesters are the callers whose request is still
	// pending.
	Requested  uint64
	Requesters []string
	// Answered is the newest request that was followed by a read. That read ended in the capture Answer, or in AnswerError.
	Answered            uint64
	Answer, AnswerError string
	// Failure is the finding capture_failed: why reads have failed since FailedSince.
	Failure     string
	FailedSince int64
	// ReadAt is the last successful read that caused a log entry.
	ReadAt int64
	// Failed is the capture of the newest read if that failed, and otherwise "".
	Failed string
	// Rejected is the capture that was rejected at RejectedAt. It makes every changed capture need approval, until one is
	// published or the table has the published rows again.
	Rejected   string
	RejectedAt int64
	// Origins are the database tables from which its layers were ever captured, and Predecessors the captured tables from which
	// it has taken over layers. Both are sorted.
	Origins, Predecessors []string
	// LockedSince is when reads began to meet a lock, or 0.
	LockedSince int64
	// CheckedFor is the last deployment whose new checks the published capture has passed.
	CheckedFor string

	// The remaining fields exist from state format 9 (0.9.0) on.

	// Layers are the lower-case ids of the layers that last read the table. Relations are the table's names, both as the
	// layers spell it and as the database resolves it. BaseTables are the tables and views from which the rows of its
	// newest capture came. All three are sorted. Relations and BaseTables have the form
	// "schema.table@<hash of the database's name>".
	Layers, Relations, BaseTables []string
	// Unidentified means that the record predates state format 9, and the leader has yet to fill in the three fields
	// above and the Content of the table's captures.
	Unidentified bool
	// Dormant means that neither the active nor the previous version reads the table. The record is retained in case a
	// layer reads the table again: the table then still has its history, and its captures still need approval after an
	// earlier rejection or rollback.
	Dormant bool
	// AfterApproveAlways means that the table had the setting "approval: always" when the last layer stopped reading it.
	// AfterRemoval means that an operator removed a capture whose content digest is unknown, so the cluster would not
	// notice if a new capture had the same rows. While either flag is set, a capture with changed rows needs approval.
	// Approving one clears the flags.
	AfterApproveAlways, AfterRemoval bool
	// AcceptedContent is the content digest (Capture.Content) of the capture that was being served when Rejected or
	// AfterRollback was set. A later capture with this digest needs no approval on account of that rejection or rollback,
	// unless it changes the features that clients get.
	AcceptedContent string
	// RefusedFor is the id of a deployment that is blocked because the table still has the rows of a rejected capture.
	// The deployment needs a capture of the table, but the leader creates none from those rows.
	RefusedFor string
	// Unrefreshed lists the materialized views that must be refreshed before `honua capture erase` can finish. Normally,
	// a read after the erasure that finds the published rows again proves that the capture has no deleted rows. A
	// materialized view keeps a deleted row until it is refreshed, so reading it proves nothing until then.
	// RefreshConfirmed means that the operator has confirmed the refresh with --confirm-refreshed.
	Unrefreshed      []string
	RefreshConfirmed bool

	// Evidence is that of the latest erasures, the oldest first. From format 13 on.
	Evidence []ErasureEvidence
}

var capturedTableCodec = codec[CapturedTable]{
	textField(1, func(t *CapturedTable) *string { return &t.Environment }),
	textField(2, func(t *CapturedTable) *string { return &t.Name }),
	numberField(3, func(t *CapturedTable) *uint64 { return &t.Sequence }),
	optionalField(4, tableUseCodec, func(t *CapturedTable) **TableUse { return &t.Use }),
	optionalField(5, tableUseCodec, func(t *CapturedTable) **TableUse { return &t.Previous }),
	textField(6, func(t *CapturedTable) *string { return &t.Waiting }),
	flagField(7, func(t *CapturedTable) *bool { return &t.AfterRollback }),
	numberField(8, func(t *CapturedTable) *uint64 { return &t.Requested }),
	textsField(9, func(t *CapturedTable) *[]string { return &t.Requesters }),
	numberField(10, func(t *CapturedTable) *uint64 { return &t.Answered }),
	textField(11, func(t *CapturedTable) *string { return &t.Answer }),
	textField(12, func(t *CapturedTable) *string { return &t.AnswerError }),
	textField(13, func(t *CapturedTable) *string { return &t.Failure }),
	numberField(14, func(t *CapturedTable) *int64 { return &t.FailedSince }),
	numberField(15, func(t *CapturedTable) *int64 { return &t.ReadAt }),
	textField(16, func(t *CapturedTable) *string { return &t.Failed }),
	textField(17, func(t *CapturedTable) *string { return &t.Rejected }),
	numberField(18, func(t *CapturedTable) *int64 { return &t.RejectedAt }),
	textsField(19, func(t *CapturedTable) *[]string { return &t.Origins }),
	textsField(20, func(t *CapturedTable) *[]string { return &t.Predecessors }),
	numberField(21, func(t *CapturedTable) *int64 { return &t.LockedSince }),
	textField(22, func(t *CapturedTable) *string { return &t.CheckedFor }),
	textsField(23, func(t *CapturedTable) *[]string { return &t.Layers }),
	textsField(24, func(t *CapturedTable) *[]string { return &t.Relations }),
	textsField(25, func(t *CapturedTable) *[]string { return &t.BaseTables }),
	flagField(26, func(t *CapturedTable) *bool { return &t.Unidentified }),
	flagField(27, func(t *CapturedTable) *bool { return &t.Dormant }),
	flagField(28, func(t *CapturedTable) *bool { return &t.AfterApproveAlways }),
	flagField(29, func(t *CapturedTable) *bool { return &t.AfterRemoval }),
	textField(30, func(t *CapturedTable) *string { return &t.AcceptedContent }),
	textField(31, func(t *CapturedTable) *string { return &t.RefusedFor }),
	textsField(32, func(t *CapturedTable) *[]string { return &t.Unrefreshed }),
	flagField(33, func(t *CapturedTable) *bool { return &t.RefreshConfirmed }),
	listField(34, erasureEvidenceCodec, func(t *CapturedTable) *[]ErasureEvidence { return &t.Evidence }),
}

// Published returns the id of the capture that readers get, or "". t may be nil.
func (t *CapturedTable) Published() string {
	if t == nil || t.Use == nil {
		return ""
	}
	return t.Use.CaptureID
}

// TableUse is how a version reads a captured table. The settings are those in effect: a manual rollback or a restore
// keeps them, even if its version has none.
type TableUse struct {
	// CaptureID is empty only after a restore or a rollback that found no capture which serves the version.
	CaptureID string
	// Every is the interval of scheduled reads in milliseconds, or 0 for none.
	Every         int64
	ApproveAlways bool
}

var tableUseCodec = codec[TableUse]{
	textField(1, func(u *TableUse) *string { return &u.CaptureID }),
	numberField(2, func(u *TableUse) *int64 { return &u.Every }),
	flagField(3, func(u *TableUse) *bool { return &u.ApproveAlways }),
}

// CaptureState is the state of a capture.
type CaptureState uint8

// The states of a capture. The last four are final.
const (
	CaptureNone CaptureState = iota
	CapturePending
	CaptureAwaitingApproval
	// CapturePublished is a capture that is served, or was until a newer one.
	CapturePublished
	CaptureRejected
	CaptureSuperseded
	CaptureRolledBack
	CaptureFailed
)

var captureStateNames = [...]string{"", "Pending", "AwaitingApproval", "Published", "Rejected", "Superseded", "RolledBack", "Failed"}

// String returns the spelling of the API.
func (s CaptureState) String() string { return captureStateNames[s] }

// Waiting reports whether the capture may still be published.
func (s CaptureState) Waiting() bool { return s == CapturePending || s == CaptureAwaitingApproval }

// Capture is one copy of a table's rows, and the decision about it.
type Capture struct {
	ID                 string
	Environment, Table string
	Ordinal            uint64
	State              CaptureState
	// SHA256 and Size identify the data file. A capture of a table that did not fit its layers has none.
	SHA256 string
	Size   int64
	Rows   uint64
	// Content is the digest of the rows, independent of the file's compression and layout. Relation is the table or view
	// that was read, and BaseTables are all tables and views from which its rows came. Both have the form
	// "schema.table@<hash of the database's name>". All three fields remain when the cluster stops retaining the file.
	//
	// They exist from state format 9 (0.9.0) on. An older capture gets a Content only if its file is still retained when
	// the cluster upgrades to that format.
	Content, Relation string
	BaseTables        []string
	// Scope describes the database, the columns and the audiences for which the table was read. The state machine reads only the database.
	Scope []byte
	// Retained means that the cluster retains the file for this capture.
	Retained bool
	// Serves means that the capture may be published for the active version (I27).
	Serves bool
	// Taken is when the rows were read. ChangedAt is when readers first got them.
	Taken, Created, PublishedAt, ChangedAt int64
	// DeploymentID is the deployment whose activation publishes the capture, or "".
	DeploymentID string
	// RollbackTo is the earlier capture whose rows this one publishes again, or "".
	RollbackTo string
	// Requesters requested the read or the rollback.
	Requesters []string

	// Comparison was made against the capture Base, and judged by the policy with PolicyDigest. Revision counts comparisons.
	Comparison   CaptureComparison
	Base         string
	PolicyDigest string
	Revision     uint32

	ApprovalReasons []string
	Required        uint32
	Approvals       []Approval
	Overridden      bool
	// HeldSince is when the table's rows began to await approval, in this capture or in those that it superseded.
	HeldSince int64
	// MutedUntil is set while nobody has been notified of the capture, because its reasons were just rejected.
	MutedUntil int64
	// Imports are the incarnations of the nodes that can serve the capture, while it waits.
	Imports []string
	// Message says why the capture ended as it did, or is the reason of a rollback.
	Message string
}

// hasRows reports whether the capture has the given file hash or content digest. `content` is empty if it is unknown.
func (c *Capture) hasRows(hash, content string) bool {
	return c.SHA256 == hash || (content != "" && c.Content == content)
}

func captureAge(c *Capture) string { return join(c.Environment, c.Table, number(c.Ordinal)) }

var captureCodec = codec[Capture]{
	textField(1, func(c *Capture) *string { return &c.ID }),
	textField(2, func(c *Capture) *string { return &c.Environment }),
	textField(3, func(c *Capture) *string { return &c.Table }),
	numberField(4, func(c *Capture) *uint64 { return &c.Ordinal }),
	enumField(5, len(captureStateNames), func(c *Capture) *CaptureState { return &c.State }),
	textField(6, func(c *Capture) *string { return &c.SHA256 }),
	numberField(7, func(c *Capture) *int64 { return &c.Size }),
	numberField(8, func(c *Capture) *uint64 { return &c.Rows }),
	blobField(9, func(c *Capture) *[]byte { return &c.Scope }),
	flagField(10, func(c *Capture) *bool { return &c.Retained }),
	flagField(11, func(c *Capture) *bool { return &c.Serves }),
	numberField(12, func(c *Capture) *int64 { return &c.Taken }),
	numberField(13, func(c *Capture) *int64 { return &c.Created }),
	numberField(14, func(c *Capture) *int64 { return &c.PublishedAt }),
	numberField(15, func(c *Capture) *int64 { return &c.ChangedAt }),
	textField(16, func(c *Capture) *string { return &c.DeploymentID }),
	textField(17, func(c *Capture) *string { return &c.RollbackTo }),
	textsField(18, func(c *Capture) *[]string { return &c.Requesters }),
	inlineField(19, captureComparisonCodec, func(c *Capture) *CaptureComparison { return &c.Comparison }),
	textField(20, func(c *Capture) *string { return &c.Base }),
	textField(21, func(c *Capture) *string { return &c.PolicyDigest }),
	numberField(22, func(c *Capture) *uint32 { return &c.Revision }),
	textsField(23, func(c *Capture) *[]string { return &c.ApprovalReasons }),
	numberField(24, func(c *Capture) *uint32 { return &c.Required }),
	listField(25, approvalCodec, func(c *Capture) *[]Approval { return &c.Approvals }),
	flagField(26, func(c *Capture) *bool { return &c.Overridden }),
	textsField(27, func(c *Capture) *[]string { return &c.Imports }),
	textField(28, func(c *Capture) *string { return &c.Message }),
	numberField(29, func(c *Capture) *int64 { return &c.HeldSince }),
	numberField(30, func(c *Capture) *int64 { return &c.MutedUntil }),
	textField(31, func(c *Capture) *string { return &c.Content }),
	textField(32, func(c *Capture) *string { return &c.Relation }),
	textsField(33, func(c *Capture) *[]string { return &c.BaseTables }),
}

// CaptureComparison is the leader's verdict on a capture. The message CaptureComparison in capture_command.proto
// describes its fields.
type CaptureComparison struct {
	Risk          Risk
	Plan          []byte
	Signs, Risks  []string
	Summary       string
	Definition    string
	Invisible     bool
	Covered       bool
	ApproveAlways bool
	Problems      []string
	Removed       uint64
	Limited       bool
	Counts        []byte
	Advice        string
	Predecessors  []string
	Effect        uint32
}

var captureComparisonCodec = codec[CaptureComparison]{
	enumField(1, len(riskNames), func(c *CaptureComparison) *Risk { return &c.Risk }),
	blobField(2, func(c *CaptureComparison) *[]byte { return &c.Plan }),
	textsField(3, func(c *CaptureComparison) *[]string { return &c.Signs }),
	textsField(4, func(c *CaptureComparison) *[]string { return &c.Risks }),
	textField(5, func(c *CaptureComparison) *string { return &c.Summary }),
	textField(6, func(c *CaptureComparison) *string { return &c.Definition }),
	flagField(7, func(c *CaptureComparison) *bool { return &c.Invisible }),
	flagField(8, func(c *CaptureComparison) *bool { return &c.Covered }),
	flagField(9, func(c *CaptureComparison) *bool { return &c.ApproveAlways }),
	textsField(10, func(c *CaptureComparison) *[]string { return &c.Problems }),
	numberField(11, func(c *CaptureComparison) *uint64 { return &c.Removed }),
	flagField(12, func(c *CaptureComparison) *bool { return &c.Limited }),
	blobField(13, func(c *CaptureComparison) *[]byte { return &c.Counts }),
	textField(14, func(c *CaptureComparison) *string { return &c.Advice }),
	textsField(15, func(c *CaptureComparison) *[]string { return &c.Predecessors }),
	numberField(16, func(c *CaptureComparison) *uint32 { return &c.Effect }),
}
