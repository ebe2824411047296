package view

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/health/attention"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Deployment is one deployment.
type Deployment struct {
	ID                string     `json:"id"`
	Environment       string     `json:"environment"`
	Commit            string     `json:"commit"`
	Branch            string     `json:"branch"`
	Tag               string     `json:"tag,omitempty"`
	Digest            string     `json:"digest"`
	Author            string     `json:"author"`
	Message           string     `json:"message"`
	State             string     `json:"state"`
	Phase             string     `json:"phase"`
	Health            string     `json:"health"`
	SyncStatus        string     `json:"syncStatus"`
	InitiatedBy       string     `json:"initiatedBy"`
	StartedAt         *Time      `json:"startedAt"`
	UpdatedAt         *Time      `json:"updatedAt"`
	CompletedAt       *Time      `json:"completedAt"`
	ErrorMessage      string     `json:"errorMessage"`
	ReasonCode        string     `json:"reasonCode"`
	Problems          []string   `json:"problems"`
	Risk              string     `json:"risk"`
	Attempts          uint32     `json:"attempts"`
	ActivationIndex   uint64     `json:"activationIndex"`
	RequiredApprovers uint32     `json:"requiredApprovers"`
	ApprovalReasons   []string   `json:"approvalReasons"`
	Approvals         []Approval `json:"approvals"`
	ApprovalExpiresAt *Time      `json:"approvalExpiresAt"`
	PolicyDigest      string     `json:"policyDigest"`
	Contributors      []string   `json:"contributors"`
	// Contributions are the contributors with the commits that make them one.
	Contributions []Contribution `json:"contributions"`
	// ContributorsUnknown is set if the history is too long to name all contributors.
	ContributorsUnknown bool `json:"contributorsUnknown"`
	// Signature is null if signatures are not checked.
	Signature      *Signature   `json:"signature"`
	PreviousCommit string       `json:"previousCommit"`
	Rewritten      bool         `json:"rewritten"`
	RewrittenAway  []string     `json:"rewrittenAway"`
	WaitingCode    string       `json:"waitingCode"`
	WaitingFor     string       `json:"waitingFor"`
	MayBeginAt     *Time        `json:"mayBeginAt"`
	SupersededBy   string       `json:"supersededBy"`
	RolledBackTo   string       `json:"rolledBackTo"`
	Imported       bool         `json:"imported"`
	Nodes          []Progress   `json:"nodes"`
	StateHistory   []Transition `json:"stateHistory"`
	// PlanID and the fields below it are there while the deployment waits.
	PlanID     string `json:"planId,omitempty"`
	PlanStale  bool   `json:"planStale,omitempty"`
	AskedAgain string `json:"askedAgain,omitempty"`
	// Review has the reasons why it needs approval. For one that can be retried, `deployment show` has those of the retry.
	Review []ApprovalReason `json:"review,omitempty"`
	// Held names the refusal because of which it needs approval.
	Held string `json:"held,omitempty"`
	// Notices say what an approver should know while it waits. Only `deployment show` has them.
	Notices []string `json:"notices,omitempty"`
	Gate    *Gate    `json:"gate,omitempty"`
	// Warnings are from the checks of the configuration. Only `deployment show` has them.
	Warnings []string `json:"warnings,omitempty"`

	// Stopped means that a person has rejected or cancelled it.
	Stopped bool `json:"-"`
	// Replaced means that it waits at a gate behind an edit of its change.
	Replaced bool `json:"-"`
}

// StateLabel returns the state for people: State, unless that is Failed because of somebody's decision.
func (d Deployment) StateLabel() string {
	if d.Stopped {
		return strings.ToUpper(d.ReasonCode[:1]) + d.ReasonCode[1:]
	}
	return d.State
}

// HealthLabel returns the health for people. A deployment that somebody stopped was never served, and so has none.
func (d Deployment) HealthLabel() string {
	if d.Stopped {
		return ""
	}
	return d.Health
}

// Ending says how a deployment in the state Failed has ended, as the predicate of a sentence.
func (d Deployment) Ending() string {
	if d.Stopped {
		return "was " + d.ErrorMessage
	}
	return "failed: " + d.ErrorMessage
}

// Gate says what the environment at a gate has made of the changes of a deployment.
type Gate struct {
	Environment string     `json:"environment"`
	Tried       []string   `json:"tried"`
	Untried     []string   `json:"untried"`
	Replaced    []string   `json:"replaced"`
	Rejected    []string   `json:"rejected"`
	ReplacedBy  []string   `json:"replacedBy"`
	WaitingFor  string     `json:"waitingFor"`
	Warnings    []string   `json:"warnings"`
	Tests       []GateTest `json:"tests,omitempty"`
}

func newGate(g *pb.GateStatus) *Gate {
	if g == nil {
		return nil
	}
	return &Gate{
		Environment: g.GetEnvironment(), Tried: texts(g.GetTried()), Untried: texts(g.GetUntried()), Replaced: texts(g.GetReplaced()),
		Rejected: texts(g.GetRejected()), ReplacedBy: texts(g.GetReplacedBy()), WaitingFor: g.GetWaitingFor(), Warnings: texts(g.GetWarnings()),
		Tests: newGateTests(g.GetTests()),
	}
}

// Signature is the result of checking the commits' signatures.
type Signature struct {
	Status string `json:"status"`
	Commit string `json:"commit"`
	Signer string `json:"signer"`
	Key    string `json:"key"`
	Detail string `json:"detail"`
}

// Contribution says how a person contributed to a deployment.
type Contribution struct {
	Name  string `json:"name"`
	Email string `json:"email"`
	Role  string `json:"role"`
	// Commit is the newest one of this person that changes the environment, or "" if it is not on record.
	Commit string `json:"commit"`
	// Unidentified is set if contributors may not approve, and nobody knows which identity this person has here.
	Unidentified bool `json:"unidentified"`
}

// Person returns the person as Git writes it.
func (c Contribution) Person() string { return strings.TrimSpace(c.Name + " <" + c.Email + ">") }

// Approval is one approval that counts.
type Approval struct {
	Approver string `json:"approver"`
	At       *Time  `json:"at"`
	Comment  string `json:"comment"`
}

// Transition is one step of a deployment's history.
type Transition struct {
	From      string `json:"from"`
	To        string `json:"to"`
	Phase     string `json:"phase"`
	Timestamp *Time  `json:"timestamp"`
	Message   string `json:"message"`
}

// Progress is the progress of one node with a deployment.
type Progress struct {
	NodeID      string   `json:"nodeId"`
	Participant bool     `json:"participant"`
	Staged      bool     `json:"staged"`
	Rejected    bool     `json:"rejected"`
	Verified    bool     `json:"verified"`
	Unavailable bool     `json:"unavailable"`
	ServedIndex uint64   `json:"servedIndex"`
	Problems    []string `json:"problems"`
	// Lagging means that the deployment continued without this node, which was too slow or had failed. The node catches up later.
	Lagging bool `json:"lagging,omitempty"`
	// Abstained means that the node has no room for the data files, or that its imports are killed.
	Abstained bool          `json:"abstained,omitempty"`
	Data      *DataProgress `json:"data,omitempty"`
}

// DeploymentList is the answer of `deployment list`.
type DeploymentList struct {
	Deployments   []Deployment `json:"deployments"`
	AppliedIndex  uint64       `json:"appliedIndex"`
	NextPageToken string       `json:"nextPageToken,omitempty"`
}

// NewDeployment converts a deployment.
func NewDeployment(d *pb.Deployment) Deployment {
	return Deployment{
		ID: d.GetId(), Environment: d.GetEnvironment(), Commit: d.GetCommit(), Branch: d.GetBranch(), Tag: d.GetTag(),
		Digest: d.GetDigest(), Author: d.GetAuthor(), Message: d.GetMessage(),
		State: Name(d.GetState()), Phase: Name(d.GetPhase()),
		Health: orUnknown(d.GetHealth()), SyncStatus: orUnknown(d.GetSyncStatus()),
		InitiatedBy: d.GetInitiatedBy(), StartedAt: moment(d.GetStartedAt()), UpdatedAt: moment(d.GetUpdatedAt()),
		CompletedAt: moment(d.GetCompletedAt()), ErrorMessage: d.GetErrorMessage(), ReasonCode: d.GetReasonCode(),
		Problems: texts(d.GetProblems()), Risk: Name(d.GetRisk()), Attempts: d.GetAttempts(),
		ActivationIndex: d.GetActivationIndex(), RequiredApprovers: d.GetRequiredApprovers(),
		ApprovalReasons: texts(d.GetApprovalReasons()), Approvals: each(d.GetApprovals(), newApproval),
		ApprovalExpiresAt: moment(d.GetApprovalExpiresAt()), PolicyDigest: d.GetPolicyDigest(),
		Contributors: texts(d.GetContributors()), PreviousCommit: d.GetPreviousCommit(), Rewritten: d.GetRewritten(), RewrittenAway: texts(d.GetRewrittenAway()),
		WaitingCode: d.GetWaitingCode(), WaitingFor: d.GetWaitingFor(), MayBeginAt: moment(d.GetMayBeginAt()),
		Contributions:       each(d.GetContributions(), newContribution),
		ContributorsUnknown: d.GetContributorsUnknown(), Signature: newSignature(d.GetSignature()),
		SupersededBy: d.GetSupersededBy(), RolledBackTo: d.GetRolledBackTo(), Imported: d.GetImported(),
		Nodes: each(d.GetNodes(), newProgress), StateHistory: each(d.GetStateHistory(), newTransition),
		PlanID: d.GetPlanId(), PlanStale: d.GetPlanStale(), AskedAgain: d.GetAskedAgain(), Held: d.GetHeld(), Gate: newGate(d.GetGate()),
		Review:  each(d.GetReview(), newApprovalReason),
		Notices: each(d.GetNotices(), (*pb.DeploymentNotice).GetMessage),
		Stopped: attention.Stopped(d), Replaced: attention.Replaced(d),
	}
}

// BeginsByItself reports whether the deployment begins without another decision, once its window opens, a pause ends, or
// what else it waits for is over.
func (d Deployment) BeginsByItself() bool {
	return d.State == "Pending" && d.WaitingCode != "" && d.WaitingCode != "dry_run"
}

// AtClosedGate reports whether the deployment waits for another environment in which nothing goes on by itself.
func (d Deployment) AtClosedGate() bool { return d.WaitingCode == "gate_closed" }

// RollbackAwaitsApproval reports whether the deployment's approvals are those of a rollback that would undo it.
func (d Deployment) RollbackAwaitsApproval() bool {
	return slices.Contains(d.ApprovalReasons, "rollback")
}

// NewDeploymentList converts a list.
func NewDeploymentList(list []*pb.Deployment, index uint64, next string) DeploymentList {
	return DeploymentList{Deployments: each(list, NewDeployment), AppliedIndex: index, NextPageToken: next}
}

func newSignature(s *pb.CommitSignature) *Signature {
	if s == nil {
		return nil
	}
	return &Signature{Status: s.GetStatus(), Commit: s.GetCommit(), Signer: s.GetSigner(), Key: s.GetKey(), Detail: s.GetDetail()}
}

func newContribution(c *pb.Contribution) Contribution {
	return Contribution{Name: c.GetName(), Email: c.GetEmail(), Role: c.GetRole(), Commit: c.GetCommit(), Unidentified: c.GetUnidentified()}
}

// ApprovalReason is one reason why a deployment needs approval. An explicit one has to be accepted by its key.
type ApprovalReason struct {
	Code      string `json:"code"`
	Key       string `json:"key"`
	Message   string `json:"message"`
	Approvers uint32 `json:"approvers"`
	Explicit  bool   `json:"explicit"`
}

func newApprovalReason(r *pb.ApprovalReason) ApprovalReason {
	return ApprovalReason{Code: r.GetCode(), Key: r.GetKey(), Message: r.GetMessage(), Approvers: r.GetApprovers(), Explicit: r.GetExplicit()}
}

func newApproval(a *pb.Approval) Approval {
	return Approval{Approver: a.GetApprover(), At: moment(a.GetAt()), Comment: a.GetComment()}
}

func newTransition(t *pb.StateTransition) Transition {
	return Transition{
		From: Name(t.GetFrom()), To: Name(t.GetTo()), Phase: Name(t.GetPhase()),
		Timestamp: moment(t.GetAt()), Message: t.GetMessage(),
	}
}

func newProgress(n *pb.NodeProgress) Progress {
	return Progress{
		NodeID: n.GetNodeId(), Participant: n.GetParticipant(), Staged: n.GetStaged(), Rejected: n.GetRejected(),
		Verified: n.GetVerified(), Unavailable: n.GetUnavailable(), ServedIndex: n.GetServedIndex(),
		Problems: texts(n.GetProblems()), Abstained: n.GetAbstained(), Lagging: n.GetLagging(), Data: NewDataProgress(n.GetData()),
	}
}
