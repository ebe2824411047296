package view

import (
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// CapturedTable is a database table whose layers are served from captures.
type CapturedTable struct {
	Environment string   `json:"environment"`
	Table       string   `json:"table"`
	Layers      []string `json:"layers"`
	// EverySeconds is 0 if the table is read only on request.
	EverySeconds  uint64 `json:"everySeconds"`
	ApproveAlways bool   `json:"approveAlways"`
	AfterRollback bool   `json:"afterRollback"`
	// AfterRejection means that a changed capture needs approval, because an earlier one was rejected.
	AfterRejection bool     `json:"afterRejection"`
	Published      *Capture `json:"published"`
	Waiting        *Capture `json:"waiting"`
	// Failed is the capture of the newest read if that failed, and Failure why the table cannot be read.
	Failed       *Capture `json:"failed"`
	Failure      string   `json:"failure"`
	LastReadAt   *Time    `json:"lastReadAt"`
	LaggingNodes []string `json:"laggingNodes"`
	// BehindReason is locked, failed, waiting, rejected or rolled_back if the table is behind its database.
	BehindReason string `json:"behindReason,omitempty"`
	BehindSince  *Time  `json:"behindSince,omitempty"`
	// ErasurePending means that the published capture was read before an erasure.
	ErasurePending bool `json:"erasurePending,omitempty"`
	// AwaitsRefresh means that `honua capture erase` cannot finish until a materialized view is refreshed. Until then,
	// the view may still contain the rows that were deleted from its source table.
	AwaitsRefresh bool `json:"awaitsRefresh,omitempty"`
	// Unused means that no active layer reads the table. Layers then lists the layers that last read it.
	Unused bool `json:"unused,omitempty"`
}

// Capture is one copy of the rows of a table.
type Capture struct {
	ID          string `json:"id"`
	Environment string `json:"environment"`
	Table       string `json:"table"`
	State       string `json:"state"`
	// Live means that readers get it now.
	Live              bool       `json:"live"`
	WaitingCode       string     `json:"waitingCode,omitempty"`
	WaitingFor        string     `json:"waitingFor,omitempty"`
	Rows              uint64     `json:"rows"`
	SHA256            string     `json:"sha256"`
	Size              int64      `json:"size"`
	Retained          bool       `json:"retained"`
	TakenAt           *Time      `json:"takenAt"`
	PublishedAt       *Time      `json:"publishedAt"`
	DeploymentID      string     `json:"deploymentId,omitempty"`
	RollbackTo        string     `json:"rollbackTo,omitempty"`
	RequestedBy       []string   `json:"requestedBy"`
	BaseID            string     `json:"baseId"`
	Revision          uint32     `json:"revision"`
	Risk              string     `json:"risk"`
	Summary           string     `json:"summary"`
	Reasons           []string   `json:"reasons"`
	Problems          []string   `json:"problems"`
	RemovedFeatures   uint64     `json:"removedFeatures"`
	ApprovalReasons   []string   `json:"approvalReasons"`
	RequiredApprovers uint32     `json:"requiredApprovers"`
	Approvals         []Approval `json:"approvals"`
	Overridden        bool       `json:"overridden"`
	Message           string     `json:"message"`
	// Changes are set only in the history of a layer.
	Changes []LayerChanges `json:"changes,omitempty"`
}

// LayerChanges is what a capture changes in one layer, as the layer's present change limits count it.
type LayerChanges struct {
	Layer string `json:"layer"`
	// Features is the size of the layer before the capture.
	Features uint64 `json:"features"`
	// FeaturesAfter is the number of features in the layer after the capture. Located is how many of them have a
	// geometry, or nil if that is unknown.
	FeaturesAfter uint64  `json:"featuresAfter"`
	Located       *uint64 `json:"located,omitempty"`
	Compared      bool    `json:"compared"`
	Removed       uint64  `json:"removed"`
	Added         uint64  `json:"added"`
	Moved         uint64  `json:"moved"`
	// Changed is the number of values that change in ChangedColumn.
	Changed       uint64   `json:"changed"`
	ChangedColumn string   `json:"changedColumn"`
	Exceeded      []string `json:"exceeded"`
}

// LayerLimits are change limits of one layer.
type LayerLimits struct {
	Layer   string              `json:"layer"`
	Removed string              `json:"removed"`
	Added   string              `json:"added"`
	Moved   string              `json:"moved"`
	Changed string              `json:"changed"`
	Columns map[string]string   `json:"columns,omitempty"`
	Bounds  *changelimit.Bounds `json:"bounds,omitempty"`
	// InEffect is false if they apply only from the next deployment on.
	InEffect bool `json:"inEffect"`
}

// NewLayerLimits converts the limits of some layers.
func NewLayerLimits(list []*pb.LayerLimits) []LayerLimits {
	return each(list, func(l *pb.LayerLimits) LayerLimits {
		return LayerLimits{
			Layer: l.GetLayer(), Removed: l.GetRemoved(), Added: l.GetAdded(), Moved: l.GetMoved(), Changed: l.GetChanged(),
			Columns: l.GetColumns(), InEffect: l.GetInEffect(), Bounds: newBounds(l.GetBounds()),
		}
	})
}

func newBounds(m *pb.LayerBounds) *changelimit.Bounds {
	if m == nil {
		return nil
	}
	bounds := &changelimit.Bounds{Min: int(m.GetMin()), Max: int(m.GetMax())}
	copy(bounds.Box[:], m.GetBbox())
	return bounds
}

func newLayerChanges(c *pb.LayerChanges) LayerChanges {
	return LayerChanges{
		Layer: c.GetLayer(), Features: c.GetFeatures(), FeaturesAfter: c.GetFeaturesAfter(), Located: c.Located, Compared: c.GetCompared(),
		Removed: c.GetRemoved(), Added: c.GetAdded(), Moved: c.GetMoved(),
		Changed: c.GetChanged(), ChangedColumn: c.GetChangedColumn(), Exceeded: texts(c.GetExceeded()),
	}
}

// NewCapturedTable converts a table.
func NewCapturedTable(t *pb.CapturedTable) CapturedTable {
	return CapturedTable{
		Environment: t.GetEnvironment(), Table: t.GetName(), Layers: texts(t.GetLayers()),
		EverySeconds: t.GetEverySeconds(), ApproveAlways: t.GetApproveAlways(), AfterRollback: t.GetAfterRollback(),
		AfterRejection: t.GetAfterRejection(),
		Published:      NewCapture(t.GetPublished()), Waiting: NewCapture(t.GetWaiting()), Failed: NewCapture(t.GetFailed()),
		Failure: t.GetFailure(), LastReadAt: moment(t.GetLastReadAt()), LaggingNodes: texts(t.GetLaggingNodes()),
		BehindReason: t.GetBehindReason(), BehindSince: moment(t.GetBehindSince()), ErasurePending: t.GetErasurePending(),
		AwaitsRefresh: t.GetAwaitsRefresh(), Unused: t.GetUnused(),
	}
}

// NewCapture converts a capture. It returns nil for nil.
func NewCapture(c *pb.Capture) *Capture {
	if c == nil {
		return nil
	}
	return &Capture{
		ID: c.GetId(), Environment: c.GetEnvironment(), Table: c.GetTable(), State: Name(c.GetState()), Live: c.GetLive(),
		WaitingCode: c.GetWaitingCode(), WaitingFor: c.GetWaitingFor(),
		Rows: c.GetRows(), SHA256: c.GetSha256(), Size: c.GetSize(), Retained: c.GetRetained(),
		TakenAt: moment(c.GetTakenAt()), PublishedAt: moment(c.GetPublishedAt()),
		DeploymentID: c.GetDeploymentId(), RollbackTo: c.GetRollbackTo(), RequestedBy: texts(c.GetRequestedBy()),
		BaseID: c.GetBaseId(), Revision: c.GetRevision(), Risk: Name(c.GetRisk()), Summary: c.GetSummary(),
		Reasons: texts(c.GetReasons()), Problems: texts(c.GetProblems()), RemovedFeatures: c.GetRemovedFeatures(),
		ApprovalReasons: texts(c.GetApprovalReasons()), RequiredApprovers: c.GetRequiredApprovers(),
		Approvals: each(c.GetApprovals(), newApproval), Overridden: c.GetOverridden(), Message: c.GetMessage(),
		Changes: each(c.GetChanges(), newLayerChanges),
	}
}
