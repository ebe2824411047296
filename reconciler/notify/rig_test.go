package notify

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// rig is a cluster of one node with a real state, and the configuration of its
// Notifier.
type rig struct {
	t *testing.T
	*admintest.Node
	config Config
}

// journal keeps what was logged.
type journal struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *journal) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *journal) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

func newRig(t *testing.T, targets ...*pb.NotificationValue) *rig {
	t.Helper()
	r := &rig{t: t, Node: admintest.New(t)}
	began := time.Now()
	r.Notify(targets...)
	r.config = Config{
		Store: r.Store(), Proposer: r, Console: "https://honua.example.org/ui/", Random: func() float64 { return 0 },
		Logger:      slog.New(slog.DiscardHandler),
		Now:         func() time.Time { return time.Now().AddDate(1, 0, 0) },            // the machine's clock is wrong
		ClusterTime: func() time.Time { return admintest.Epoch.Add(time.Since(began)) }, // the log has this clock, too
		Expand: func(reference string) (string, error) {
			return "https://" + strings.Trim(reference, "${}") + ".example.org/hook", nil
		},
	}
	return r
}

// Propose implements Proposer.
func (r *rig) Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	if ctx.Err() != nil {
		return fsm.Result{}, ctx.Err()
	}
	return r.Apply(fsm.Header{Term: 1}, payload), nil
}

// pauses pauses an environment count times, which makes two events each: the
// pause and its end.
func (r *rig) pauses(count int) {
	r.t.Helper()
	for range count {
		r.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "development", Reason: "<!channel> *r*"}}})
		r.Call(&pb.Payload{Command: &pb.Payload_Resume{Resume: &pb.ResumeCommand{Environment: "development"}}})
	}
}

// undelivered are the events that a target waits for.
func (r *rig) undelivered(target string) (events []*fsm.Event) {
	for e := range r.Store().State().Undelivered(target) {
		events = append(events, e)
	}
	return events
}

// record records the outcome of a message about the next events of a target.
func (r *rig) record(target string, count int, step pb.DeliveryStep) {
	r.t.Helper()
	waiting := r.undelivered(target)
	r.Lead(&pb.Payload{Command: &pb.Payload_RecordDelivery{RecordDelivery: &pb.RecordDelivery{
		Target: target, First: waiting[0].Number, Last: waiting[count-1].Number, Step: step,
	}}})
}

// transport answers requests in the place of a network.
type transport func(*http.Request) (*http.Response, error)

func (f transport) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }
