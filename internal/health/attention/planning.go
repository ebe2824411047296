package attention

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// DescribePlanning says what the leader is doing with a commit, and how far it has come.
func DescribePlanning(p *pb.Planning) string {
	text := "commit " + short(p.GetCommit()) + " "
	switch p.GetStep() {
	case scheduler.StepQueued:
		text += "is queued behind other work"
	case scheduler.StepFetch:
		text += "is being fetched"
	case scheduler.StepImport:
		text += "is being imported"
	case scheduler.StepCompare:
		text += "is being compared with the active version"
	case scheduler.StepGate:
		text += "waits until the environment before it has a plan"
	default:
		text += "is being transferred to the nodes"
	}
	done := p.GetDoneBytes()
	total := p.GetTotalBytes()
	switch {
	case total > 0:
		text = fmt.Sprintf("%s: %s of %s", text, quantity.Bytes(done), quantity.Bytes(total))
	case done > 0:
		text = fmt.Sprintf("%s: %s so far", text, quantity.Bytes(done))
	}
	if head := p.GetNewerHead(); head != "" {
		text += "; the newer commit " + short(head) + " is next"
	}
	return text
}

func planning(e Environment) []health.Finding {
	if e.GetPlanning() == nil {
		return nil
	}
	return []health.Finding{health.Planning.With(DescribePlanning(e.GetPlanning()))}
}
