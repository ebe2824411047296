package node

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// heldRegistry builds a catalog when the test says so.
type heldRegistry struct {
	Registry
	begun, goOn chan struct{}
	builds      atomic.Int32
	cancelled   atomic.Bool
}

func (r *heldRegistry) Build(ctx context.Context, in registry.BuildInput) (*registry.Catalog, []model.Problem) {
	r.builds.Add(1)
	r.begun <- struct{}{}
	<-r.goOn
	if ctx.Err() != nil {
		r.cancelled.Store(true)
	}
	return r.Registry.Build(context.WithoutCancel(ctx), in) // as if it had been finished just before
}

type stageAnswer struct {
	response *pb.StageResponse
	err      error
}

func (l *lab) ask(ctx context.Context, n *Node) <-chan stageAnswer {
	answered := make(chan stageAnswer, 1)
	question := l.question()
	go func() {
		response, err := n.Stage(ctx, question)
		answered <- stageAnswer{response, err}
	}()
	return answered
}

// Two leaders may call at once, and one of them may give up. The version is built once, both get the same response, and
// the node serves this catalog when the version is activated.
func TestConcurrentStageRequestsShareOneResult(t *testing.T) {
	l := newLab(t)
	n := l.open()
	held := &heldRegistry{Registry: l.registry, begun: make(chan struct{}, 10), goOn: make(chan struct{})}
	n.config.Registry = held
	l.begin("points.geojson", "cities")
	first := l.ask(t.Context(), n)
	wait.Receive(t, held.begun)
	second := l.ask(t.Context(), n)
	close(held.goOn)
	one := wait.Receive(t, first)
	two := wait.Receive(t, second)
	if one.err != nil || !one.response.GetAccepted() || two.response != one.response || two.err != nil {
		t.Errorf("the first is told %v, %v, the second %v, %v", one.response, one.err, two.response, two.err)
	}
	stop := l.run(n)
	l.activate()
	l.awaitServing(n, 1)
	stop()
	if builds := held.builds.Load(); builds != 1 {
		t.Errorf("it was built %d times", builds)
	}
}

// If a leader gives up its request while the version is being built, the work continues, and later requests get its
// response.
func TestStagingOutlivesACancelledRequest(t *testing.T) {
	l := newLab(t)
	n := l.open()
	held := &heldRegistry{Registry: l.registry, begun: make(chan struct{}, 10), goOn: make(chan struct{})}
	n.config.Registry = held
	l.begin("points.geojson", "cities")
	ctx, giveUp := context.WithCancel(t.Context())
	first := l.ask(ctx, n)
	wait.Receive(t, held.begun)
	second := l.ask(t.Context(), n)
	giveUp()
	if got := wait.Receive(t, first); got.err == nil {
		t.Errorf("who gave up is told %v", got.response)
	}
	close(held.goOn)
	if got := wait.Receive(t, second); !got.response.GetAccepted() || held.cancelled.Load() || held.builds.Load() != 1 {
		t.Errorf("the second is told %v, %v", got.response, got.err)
	}
	if got := wait.Receive(t, l.ask(t.Context(), n)); got.err != nil || !got.response.GetAccepted() {
		t.Errorf("asked again: %v, %v", got.response, got.err)
	}
	if err := n.Close(); err != nil {
		t.Error(err)
	}
}

// If an operation ends while its version is still being built, nobody will activate the catalog. The node releases it,
// so that its data sources are closed.
func TestOperationThatEndsWhileItsVersionIsBuilt(t *testing.T) {
	for name, end := range map[string]func(*lab, *Node){
		"it is cancelled": func(l *lab, n *Node) {
			l.decide("grace", &pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: l.environment().Operation.DeploymentID, Reason: "it hangs"}}})
			n.due(l.store.State())
		},
		"another one begins": func(l *lab, n *Node) {
			l.decide("grace", &pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: l.environment().Operation.DeploymentID, Reason: "it hangs"}}})
			l.begin("points.geojson", "towns")
			l.ask(l.t.Context(), n)
			wait.Receive(t, n.config.Registry.(*heldRegistry).begun)
		},
		"the node ends": func(_ *lab, n *Node) { n.stages.dropAll() },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			n := l.open()
			held := &heldRegistry{Registry: l.registry, begun: make(chan struct{}, 10), goOn: make(chan struct{})}
			n.config.Registry = held
			l.begin("points.geojson", "cities")
			answered := l.ask(t.Context(), n)
			wait.Receive(t, held.begun)
			end(l, n)
			close(held.goOn)
			if got := wait.Receive(t, answered); !held.cancelled.Load() || !got.response.GetAccepted() {
				t.Errorf("the leader is told %v, %v", got.response, got.err)
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), within)
			defer cancel()
			if err := l.registry.Close(ctx); err != nil {
				t.Errorf("a catalog is still in use: %v", err)
			}
		})
	}
}
