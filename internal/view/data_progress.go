package view

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DataProgress says how far a node has come with data files.
type DataProgress struct {
	// Step is transfer or import.
	Step       string `json:"step"`
	DoneBytes  int64  `json:"doneBytes"`
	TotalBytes int64  `json:"totalBytes"`
}

// NewDataProgress returns nil for nil.
func NewDataProgress(m *pb.DataProgress) *DataProgress {
	if m == nil {
		return nil
	}
	return &DataProgress{Step: m.GetStep(), DoneBytes: m.GetDoneBytes(), TotalBytes: m.GetTotalBytes()}
}

// String says it in words.
func (p *DataProgress) String() string {
	verb := "fetches"
	if p.Step == "import" {
		verb = "imports"
	}
	return fmt.Sprintf("%s data: %s of %s", verb, quantity.Bytes(p.DoneBytes), quantity.Bytes(p.TotalBytes))
}
