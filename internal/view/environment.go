package view

import (
	"github.com/honua-io/honua-gitops/internal/health/attention"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Environment is one environment, with the version that it serves and the newest commit of its branch.
type Environment struct {
	Name                       string      `json:"name"`
	Branch                     string      `json:"branch"`
	DeployedCommit             string      `json:"deployedCommit"`
	LatestCommit               string      `json:"latestCommit"`
	LatestDigest               string      `json:"latestDigest"`
	SyncedCommit               string      `json:"syncedCommit"`
	ActiveDigest               string      `json:"activeDigest"`
	ActivationIndex            uint64      `json:"activationIndex"`
	ActiveDeploymentID         string      `json:"activeDeploymentId"`
	LastSuccessfulDeploymentID string      `json:"lastSuccessfulDeploymentId"`
	CurrentDeployment          *Deployment `json:"currentDeployment"`
	Operation                  *Operation  `json:"operation"`
	LastOutcome                *Outcome    `json:"lastOutcome"`
	Health                     string      `json:"health"`
	HealthMessage              string      `json:"healthMessage"`
	SyncStatus                 string      `json:"syncStatus"`
	LastUpdated                *Time       `json:"lastUpdated"`
	PollError                  string      `json:"pollError"`
	FeedsNotice                string      `json:"feedsNotice,omitempty"`
	DataWarnings               []string    `json:"dataWarnings,omitempty"`
	Pause                      *Pause      `json:"pause"`
	Holds                      []Hold      `json:"holds"`
	PolicyDigest               string      `json:"policyDigest"`
	Sequence                   uint64      `json:"sequence"`
	Reconciliations            uint64      `json:"reconciliations"`
	ReconciliationFailures     uint64      `json:"reconciliationFailures"`
	ServedBy                   []Served    `json:"servedBy"`
	// Waiting are the deployments that have not begun, the oldest first.
	Waiting []Deployment `json:"waiting"`
	// Withheld is what a rollback or a restore does not serve. TestResults has the newest result of each test.
	Withheld    []WithheldLayer `json:"withheld,omitempty"`
	TestResults []TestResult    `json:"testResults,omitempty"`
	// KeptPrivate are the layers that stay private although the active version calls them public.
	KeptPrivate []string         `json:"keptPrivate,omitempty"`
	Planning    *Planning        `json:"planning,omitempty"`
	Policy      *EffectivePolicy `json:"policy,omitempty"`
	// PrivateByDefault and PrivateUntilResume say why every layer is private, although the active version does not say so.
	PrivateByDefault   bool `json:"privateByDefault,omitempty"`
	PrivateUntilResume bool `json:"privateUntilResume,omitempty"`
	// Faults are the causes behind HealthMessage. RowFindings do not affect the health.
	Faults      []Fault      `json:"faults,omitempty"`
	RowFindings []RowFinding `json:"rowFindings,omitempty"`
	// HeldTables are the captured tables whose capture waits or has failed.
	HeldTables []CapturedTable `json:"heldTables,omitempty"`
	// Pauses has the pause of each person, beginning with Pause, which is the longest.
	Pauses []Pause `json:"pauses,omitempty"`
	// LayerHolds are the layers whose change was refused.
	LayerHolds []LayerHold `json:"layerHolds,omitempty"`
}

// Planning is the leader's work on a commit that has no deployment yet.
type Planning struct {
	Commit      string `json:"commit"`
	Step        string `json:"step"`
	DoneBytes   int64  `json:"doneBytes"`
	TotalBytes  int64  `json:"totalBytes"`
	Since       *Time  `json:"since"`
	Description string `json:"description"`
}

// Operation is the work of bringing one version onto the nodes.
type Operation struct {
	ID               uint64     `json:"id"`
	Kind             string     `json:"kind"`
	DeploymentID     string     `json:"deploymentId"`
	TargetID         string     `json:"targetId"`
	Phase            string     `json:"phase"`
	AwaitingApproval bool       `json:"awaitingApproval"`
	Approvals        []Approval `json:"approvals"`
	Automatic        bool       `json:"automatic"`
	Actor            string     `json:"actor"`
	Reason           string     `json:"reason"`
	BegunAt          *Time      `json:"begunAt"`
	Deadline         *Time      `json:"deadline"`
}

// Outcome is the end of an operation.
type Outcome struct {
	OperationID  uint64 `json:"operationId"`
	Kind         string `json:"kind"`
	DeploymentID string `json:"deploymentId"`
	TargetID     string `json:"targetId"`
	OK           bool   `json:"ok"`
	Message      string `json:"message"`
	At           *Time  `json:"at"`
}

// Pause describes a pause or a freeze.
type Pause struct {
	Reason string `json:"reason"`
	Actor  string `json:"actor"`
	Since  *Time  `json:"since"`
	Until  *Time  `json:"until"`
}

// Hold keeps one version from being deployed.
type Hold struct {
	Digest       string `json:"digest"`
	Commit       string `json:"commit"`
	Reason       string `json:"reason"`
	DeploymentID string `json:"deploymentId"`
	Since        *Time  `json:"since"`
}

// HoldOfLatest returns the hold that keeps the newest commit from being deployed, or nil. A hold applies to a version,
// so that a later commit that changes only the README is held as well.
func (e Environment) HoldOfLatest() *Hold {
	for i, hold := range e.Holds {
		if hold.Commit == e.LatestCommit || (e.LatestDigest != "" && hold.Digest == e.LatestDigest) {
			return &e.Holds[i]
		}
	}
	return nil
}

// Served is the version of an environment that one node serves.
type Served struct {
	Environment     string `json:"environment,omitempty"`
	NodeID          string `json:"nodeId"`
	ActivationIndex uint64 `json:"activationIndex"`
	Digest          string `json:"digest"`
	Commit          string `json:"commit"`
	Available       bool   `json:"available"`
	Message         string `json:"message"`
}

// EnvironmentList is the answer of `environment list`.
type EnvironmentList struct {
	Environments []Environment `json:"environments"`
	Freeze       *Pause        `json:"freeze"`
	AppliedIndex uint64        `json:"appliedIndex"`
	// RetiredEnvironments are still served, although the settings or a restored backup lack them.
	RetiredEnvironments []Environment `json:"retiredEnvironments"`
	// Freezes has each person's pause of all environments, beginning with Freeze, which is the longest.
	Freezes []Pause `json:"freezes,omitempty"`
}

// Activation is one decision that an environment serves a version.
type Activation struct {
	Index        uint64 `json:"index"`
	Epoch        uint64 `json:"epoch"`
	Kind         string `json:"kind"`
	DeploymentID string `json:"deploymentId"`
	Commit       string `json:"commit"`
	Digest       string `json:"digest"`
	At           *Time  `json:"at"`
	Reason       string `json:"reason"`
	Actor        string `json:"actor"`
}

// ActivationList is the answer of `environment history`.
type ActivationList struct {
	Activations   []Activation `json:"activations"`
	AppliedIndex  uint64       `json:"appliedIndex"`
	NextPageToken string       `json:"nextPageToken,omitempty"`
}

// NewEnvironment converts an environment.
func NewEnvironment(e *pb.Environment) Environment {
	view := Environment{
		Name: e.GetName(), Branch: e.GetBranch(), DeployedCommit: e.GetDeployedCommit(),
		LatestCommit: e.GetLatestCommit(), LatestDigest: e.GetLatestDigest(), SyncedCommit: e.GetSyncedCommit(), ActiveDigest: e.GetActiveDigest(),
		ActivationIndex: e.GetActivationIndex(), ActiveDeploymentID: e.GetActiveDeploymentId(),
		LastSuccessfulDeploymentID: e.GetLastSuccessfulDeploymentId(),
		Health:                     orUnknown(e.GetHealth()), HealthMessage: e.GetHealthMessage(), SyncStatus: orUnknown(e.GetSyncStatus()),
		Faults: each(e.GetFaults(), newFault), RowFindings: each(e.GetRowFindings(), newRowFinding),
		HeldTables:  each(e.GetHeldTables(), NewCapturedTable),
		LastUpdated: moment(e.GetLastUpdated()), PollError: e.GetPollError(), FeedsNotice: e.GetFeedsNotice(), DataWarnings: e.GetDataWarnings(), Pause: newPause(e.GetPause()),
		LayerHolds: each(e.GetLayerHolds(), newLayerHold),
		Holds:      each(e.GetHolds(), newHold), PolicyDigest: e.GetPolicyDigest(), Sequence: e.GetSequence(), KeptPrivate: e.GetKeptPrivate(),
		Reconciliations: e.GetReconciliations(), ReconciliationFailures: e.GetReconciliationFailures(),
		ServedBy: each(e.GetServedBy(), newServed), Waiting: each(e.GetWaiting(), NewDeployment),
		Policy: newEffectivePolicy(e.GetPolicy()), Pauses: newPauses(e.GetPause()),
		Withheld: each(e.GetWithheld(), newWithheldLayer), TestResults: each(e.GetTestResults(), NewTestResult),
		PrivateByDefault: e.GetPrivateByDefault(), PrivateUntilResume: e.GetPrivateUntilResume(),
	}
	if e.GetCurrentDeployment() != nil {
		current := NewDeployment(e.GetCurrentDeployment())
		view.CurrentDeployment = &current
	}
	if p := e.GetPlanning(); p != nil {
		view.Planning = &Planning{
			Commit: p.GetCommit(), Step: p.GetStep(), DoneBytes: p.GetDoneBytes(), TotalBytes: p.GetTotalBytes(),
			Since: moment(p.GetSince()), Description: p.GetDescription(),
		}
	}
	view.Operation = newOperation(e.GetOperation())
	view.LastOutcome = newOutcome(e.GetLastOutcome())
	return view
}

func newOperation(o *pb.Operation) *Operation {
	if o == nil {
		return nil
	}
	return &Operation{
		ID: o.GetId(), Kind: o.GetKind(), DeploymentID: o.GetDeploymentId(), TargetID: o.GetTargetId(), Phase: Name(o.GetPhase()),
		AwaitingApproval: o.GetAwaitingApproval(), Approvals: each(o.GetApprovals(), newApproval), Automatic: o.GetAutomatic(),
		Actor: o.GetActor(), Reason: o.GetReason(), BegunAt: moment(o.GetBegunAt()), Deadline: moment(o.GetDeadline()),
	}
}

func newOutcome(o *pb.Outcome) *Outcome {
	if o == nil {
		return nil
	}
	return &Outcome{
		OperationID: o.GetOperationId(), Kind: o.GetKind(), DeploymentID: o.GetDeploymentId(), TargetID: o.GetTargetId(),
		OK: o.GetOk(), Message: o.GetMessage(), At: moment(o.GetAt()),
	}
}

// NewEnvironmentList converts a list.
func NewEnvironmentList(list []*pb.Environment, freeze *pb.Pause, index uint64) EnvironmentList {
	return EnvironmentList{
		Environments: each(list, NewEnvironment), Freeze: newPause(freeze), Freezes: newPauses(freeze), AppliedIndex: index,
		RetiredEnvironments: []Environment{},
	}
}

// NewActivationList converts a list.
func NewActivationList(list []*pb.Activation, index uint64, next string) ActivationList {
	return ActivationList{Activations: each(list, newActivation), AppliedIndex: index, NextPageToken: next}
}

// newPause converts a pause. It returns nil if there is none.
func newPause(p *pb.Pause) *Pause {
	if p == nil {
		return nil
	}
	return &Pause{Reason: p.GetReason(), Actor: p.GetActor(), Since: moment(p.GetSince()), Until: moment(p.GetUntil())}
}

func newPauses(p *pb.Pause) []Pause {
	if p == nil {
		return nil
	}
	pauses := []Pause{*newPause(p)}
	for _, other := range p.GetOthers() {
		pauses = append(pauses, *newPause(other))
	}
	return pauses
}

func newHold(h *pb.Hold) Hold {
	return Hold{
		Digest: h.GetDigest(), Commit: h.GetCommit(), Reason: h.GetReason(),
		DeploymentID: h.GetDeploymentId(), Since: moment(h.GetSince()),
	}
}

func newServed(s *pb.ServedBy) Served {
	return Served{
		Environment: s.GetEnvironment(), NodeID: s.GetNodeId(), ActivationIndex: s.GetActivationIndex(), Digest: s.GetDigest(), Commit: s.GetCommit(),
		Available: s.GetAvailable(), Message: s.GetMessage(),
	}
}

func newActivation(a *pb.Activation) Activation {
	return Activation{
		Index: a.GetIndex(), Epoch: a.GetEpoch(), Kind: a.GetKind(), DeploymentID: a.GetDeploymentId(),
		Commit: a.GetCommit(), Digest: a.GetDigest(), At: moment(a.GetAt()), Reason: a.GetReason(), Actor: a.GetActor(),
	}
}

// LayerHold means that a deployment needs approval if it changes a layer.
type LayerHold struct {
	Layer        string `json:"layer"`
	Reason       string `json:"reason"`
	DeploymentID string `json:"deploymentId"`
	Actor        string `json:"actor"`
	Message      string `json:"message"`
	Since        *Time  `json:"since"`
	Dormant      bool   `json:"dormant"`
	// EndedBy are those who have asked to end it, while more are needed.
	EndedBy []string `json:"endedBy,omitempty"`
	// Refusal is all of that in words.
	Refusal string `json:"-"`
}

func newLayerHold(h *pb.LayerHold) LayerHold {
	return LayerHold{
		Layer: h.GetLayer(), Reason: h.GetReason(), DeploymentID: h.GetDeploymentId(), Actor: h.GetActor(), Message: h.GetMessage(),
		Since: moment(h.GetSince()), Dormant: h.GetDormant(), EndedBy: h.GetEndedBy(), Refusal: attention.Refusal(h),
	}
}

// WithheldLayer is a layer that stays private or, if it has Columns, is served without them.
type WithheldLayer struct {
	Layer   string   `json:"layer"`
	Columns []string `json:"columns"`
}

func newWithheldLayer(m *pb.WithheldLayer) WithheldLayer {
	return WithheldLayer{Layer: m.GetLayer(), Columns: texts(m.GetColumns())}
}
