package view

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// Fault is one cause for which nodes do not serve an environment as they should.
type Fault struct {
	Kind    string   `json:"kind"`
	Source  string   `json:"source,omitempty"`
	Layers  []string `json:"layers"`
	Nodes   []string `json:"nodes"`
	Message string   `json:"message"`
	// Partial means that the layers answer, but with some damaged features.
	Partial bool `json:"partial,omitempty"`
	// Truncated means that more layers may be affected.
	Truncated bool `json:"truncated,omitempty"`
}

func newFault(f *pb.ServingFault) Fault {
	return Fault{
		Kind: f.GetKind(), Source: f.GetSource(), Layers: texts(f.GetLayers()), Nodes: texts(f.GetNodes()),
		Message: f.GetMessage(), Partial: f.GetPartial(), Truncated: f.GetTruncated(),
	}
}

// RowFinding is something that is wrong with the live rows of a database layer.
type RowFinding struct {
	Layer   string `json:"layer"`
	Code    string `json:"code"`
	Message string `json:"message"`
}

func newRowFinding(f *pb.RowFinding) RowFinding {
	return RowFinding{Layer: f.GetLayer(), Code: f.GetCode(), Message: f.GetMessage()}
}

// RowReport is the leader's latest look at the rows of an environment's database layers.
type RowReport struct {
	// CheckedAt is the time of the oldest result.
	CheckedAt *Time        `json:"checkedAt"`
	Findings  []RowFinding `json:"findings"`
	// Unread are the layers that this leader has not read yet.
	Unread []string `json:"unread"`
}

// NewRowReport converts a report, which may be nil.
func NewRowReport(r *pb.RowReport) *RowReport {
	if r == nil {
		return nil
	}
	return &RowReport{CheckedAt: moment(r.GetCheckedAt()), Findings: each(r.GetFindings(), newRowFinding), Unread: texts(r.GetUnread())}
}
