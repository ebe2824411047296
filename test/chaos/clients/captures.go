//go:build unix

package clients

import (
	"context"
	"net/http"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// Table is the captured table.
type Table interface {
	// Load replaces its rows in one transaction.
	Load(ctx context.Context, rows int) error
}

// cautiousApprover rejects the loads below history.MinApprovedRows, which the other approver approves.
const cautiousApprover = "hana"

// load writes a good, a suspicious or a broken load, and asks for its capture.
func (w *worker) load(ctx context.Context) error {
	sizes := []int{1000, 1000, history.MinApprovedRows, history.MinApprovedRows / 3}
	call := w.begin(history.TakeCapture, history.TableEnvironment)
	call.Rows = sizes[w.random.IntN(len(sizes))] + w.random.IntN(20)
	if err := w.Table.Load(ctx, call.Rows); err != nil {
		return err
	}
	w.change(ctx, call, func(ctx context.Context) (uint64, error) {
		answer, err := w.all.Captures().TakeCaptures(ctx, &pb.TakeCapturesRequest{
			RequestId: call.RequestID, Environment: call.Environment, Actor: w.name,
		})
		return answer.GetAppliedIndex(), err
	})
	return nil
}

// awaitingCapture returns the capture that awaits approval, as some node sees it, or nil.
func (w *worker) awaitingCapture(ctx context.Context) *pb.Capture {
	bounded, cancel := context.WithTimeout(ctx, callWithin)
	defer cancel()
	answer, _ := w.all.Captures().ListCapturedTables(bounded, &pb.ListCapturedTablesRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
	for _, table := range answer.GetTables() {
		if table.GetWaiting().GetState() == pb.CaptureState_CAPTURE_STATE_AWAITING_APPROVAL {
			return table.GetWaiting()
		}
	}
	return nil
}

func (w *worker) decideCapture(ctx context.Context) error {
	waiting := w.awaitingCapture(ctx)
	if waiting == nil {
		return nil
	}
	call := w.begin(history.ApproveCapture, waiting.GetEnvironment())
	call.Capture = waiting.GetId()
	if w.name == cautiousApprover && waiting.GetRows() < history.MinApprovedRows {
		call.Kind = history.RejectCapture
	}
	w.change(ctx, call, func(ctx context.Context) (uint64, error) {
		if call.Kind == history.RejectCapture {
			answer, err := w.all.Captures().RejectCapture(ctx, &pb.RejectCaptureRequest{
				RequestId: call.RequestID, Id: call.Capture, Approver: w.name, Reason: "most rows are missing",
			})
			return answer.GetAppliedIndex(), err
		}
		answer, err := w.all.Captures().ApproveCapture(ctx, &pb.ApproveCaptureRequest{
			RequestId: call.RequestID, Id: call.Capture, Approver: w.name,
		})
		return answer.GetAppliedIndex(), err
	})
	return nil
}

func (w *worker) rollbackCapture(ctx context.Context) error {
	call := w.begin(history.RollbackCapture, history.TableEnvironment)
	w.change(ctx, call, func(ctx context.Context) (uint64, error) {
		answer, err := w.all.Captures().RollbackCapture(ctx, &pb.RollbackCaptureRequest{
			RequestId: call.RequestID, Environment: call.Environment, Layer: history.TableLayer, Actor: w.name, Reason: "the wrong load",
		})
		return answer.GetAppliedIndex(), err
	})
	return nil
}

// readRows asks a random node how many features the captured layer has.
func (w *worker) readRows(ctx context.Context) error {
	n := w.Nodes[w.random.IntN(len(w.Nodes))]
	call := history.Call{Client: w.number, Kind: history.ReadRows, Node: n.ID, Called: time.Since(w.Begun), Outcome: history.OK}
	bounded, cancel := context.WithTimeout(ctx, pollWithin)
	defer cancel()
	answer, err := n.Get(bounded, "/environments/"+history.TableEnvironment+"/ogc/collections/"+history.TableLayer+"/items?limit=1")
	if err != nil || answer.Code != http.StatusOK {
		return nil // the node is down, or has not caught up
	}
	var page struct{ NumberMatched int }
	if err := answer.Decode(&page); err != nil {
		return err
	}
	if last, known := w.served[n.ID]; known && last == page.NumberMatched {
		return nil
	}
	w.served[n.ID] = page.NumberMatched
	call.Rows = page.NumberMatched
	call.Returned = time.Since(w.Begun)
	w.Calls.Write(call)
	return nil
}
