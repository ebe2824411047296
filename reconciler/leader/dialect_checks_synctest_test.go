package leader

import (
	"context"
	"io"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// unreachableData is a DataStore that returns no files until reachable is set.
type unreachableData struct {
	localData
	reachable atomic.Bool
}

func (d *unreachableData) File(ctx context.Context, sha256 string) io.WriterTo {
	if !d.reachable.Load() {
		return nil
	}
	return d.localData.File(ctx, sha256)
}

// A comparison can import large files, so the leader does not repeat a failed one at each change of the state.
func TestFailedComparisonOfReadingsIsRetriedAfterABackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newDialectRig(t, dialects.LocalTimes-1, concertCommit("c1", utcTime, ""))
		data := &unreachableData{localData: localData{r.blobs}}
		loop := &controlLoop{Store: r.store, Data: data, Comparer: new(compare.Comparer), Now: time.Now, dialectChecks: r.dialectChecks}
		go loop.checkDialects(t.Context())
		resultAfter := func(pause time.Duration) *pb.OldReading {
			time.Sleep(pause)
			r.apply(observe(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Format: format.Floor}))
			synctest.Wait()
			return r.dialectChecks.of(r.env())
		}

		if result := resultAfter(time.Minute); result.GetError() == "" {
			t.Fatalf("without the data file, the result is %v", result)
		}
		data.reachable.Store(true)
		if result := resultAfter(time.Minute); result.GetError() == "" {
			t.Errorf("the comparison was retried during the backoff: %v", result)
		}
		if result := resultAfter(dialectCheckBackoff); mayDiffer(result) {
			t.Errorf("after the backoff, the result is %v", result)
		}
	})
}
