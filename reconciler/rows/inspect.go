package rows

import (
	"context"
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// inspectTimeout limits how long a request waits for new results. API clients try another node after three seconds.
const inspectTimeout = 1500 * time.Millisecond

// request asks for another look at the layers of an environment.
type request struct {
	environment string
	done        chan struct{}
}

// serveRequests reads layers for Inspect. It finishes a request whose caller has stopped waiting, so that the next caller
// gets the results.
func (w *Watcher) serveRequests(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-w.requests:
			w.refresh(ctx, r.environment)
			close(r.done)
		}
	}
}

func (w *Watcher) refresh(ctx context.Context, environment string) {
	current, release, ok := w.active(w.config.Store.State(), environment)
	if !ok {
		return
	}
	defer release()
	for id, l := range w.follow(current) {
		layer, _ := current.Layer(id)
		w.observe(ctx, layer, l, onRequest)
	}
}

func (w *Watcher) awaitRefresh(ctx context.Context, environment string) {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	r := request{environment: environment, done: make(chan struct{})}
	select {
	case w.requests <- r:
	case <-ctx.Done():
	}
	select {
	case <-r.done:
	case <-ctx.Done():
	}
}

// Inspect reads the layers of an environment again as far as the budget allows, and returns the latest findings, confirmed
// or not. It records nothing. It returns nil if this node watches no layer there.
func (w *Watcher) Inspect(ctx context.Context, environment string) *pb.RowReport {
	state := w.config.Store.State()
	current, release, ok := w.active(state, environment)
	if !ok {
		return nil
	}
	defer release()
	layers := w.follow(current)
	if len(layers) == 0 {
		return nil
	}
	w.awaitRefresh(ctx, environment)
	report := &pb.RowReport{}
	for _, id := range slices.Sorted(maps.Keys(layers)) {
		w.mu.Lock()
		latest := layers[id].latest
		w.mu.Unlock()
		addToReport(report, w.withCurrentDigest(layers[id], recordOf(state, environment, id)), latest)
	}
	return report
}

func addToReport(report *pb.RowReport, record fsm.LayerRows, latest *observation) {
	findings := record.Findings
	if latest == nil {
		report.Unread = append(report.Unread, record.Layer)
	} else {
		findings = latest.findings(record)
		if report.GetCheckedAt() == nil || latest.at.Before(report.GetCheckedAt().AsTime()) {
			report.CheckedAt = timestamppb.New(latest.at)
		}
	}
	for _, f := range findings {
		report.Findings = append(report.Findings, &pb.RowFinding{Layer: record.Layer, Code: f.Code, Message: f.Message})
	}
}
