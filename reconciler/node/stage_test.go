package node

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
	"github.com/honua-io/honua-gitops/test/lib/prototest"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// The reason for a refusal is the first error, whatever warnings come before it.
func TestReasonsOfRefusals(t *testing.T) {
	warning := model.Problem{Severity: model.Warning, Message: "odd"}
	wrong := model.Problem{Severity: model.Error, Message: "wrong"}
	if err := problemError([]model.Problem{warning, wrong}); err == nil || !strings.Contains(err.Error(), "wrong") {
		t.Error(err)
	}
	if err := problemError([]model.Problem{warning}); !errors.Is(err, errVersionMissing) {
		t.Error(err)
	}
	encoded, _, _ := encodedVersion(t, `{"services": [`)
	if model, err := new(Node).parse("x", encoded); err == nil || model != nil {
		t.Errorf("a broken file became %+v", model)
	}
	n := newLab(t).open()
	defer func() { _ = n.Close() }()
	lost := &model.Model{Services: []model.Service{{ID: "s", Layers: []model.Layer{{ID: "l", DataSource: "gone"}}}}}
	if built, err := n.build(t.Context(), labEnvironment, "d", "d1", lost, servedData{}); err == nil || built != nil {
		t.Errorf("a layer without a data source became %+v", built)
	}
}

// A leader may send a request for an operation that ended meanwhile. That is neither a yes nor a no.
func TestRequestsForOtherOperationsGetNoVerdict(t *testing.T) {
	l := newLabOf(t, "my-env", "idle")
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	for name, spoil := range map[string]func(*pb.StageRequest){
		"an unknown environment":     func(r *pb.StageRequest) { r.Environment = "other" },
		"one without any":            func(r *pb.StageRequest) { r.Environment = "idle" },
		"an operation that is over":  func(r *pb.StageRequest) { r.Operation-- },
		"another content than asked": func(r *pb.StageRequest) { r.Digest = "other" },
	} {
		question := l.question()
		spoil(question)
		if response, err := n.Stage(t.Context(), question); status.Code(err) != codes.FailedPrecondition {
			t.Errorf("%s: %v, %v", name, response, err)
		}
	}
}

// crowdedDisk belongs to a process that may open no more files.
type crowdedDisk struct {
	durable.Disk
	crowded bool
}

func (d *crowdedDisk) CreateTemp(directory, pattern string) (string, durable.File, error) {
	if d.crowded {
		return "", nil, syscall.EMFILE
	}
	return d.Disk.CreateTemp(directory, pattern)
}

func TestDescriptorShortageNeitherRejectsNorStopsTheNode(t *testing.T) {
	l := newLab(t)
	disk := &crowdedDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	disk.crowded = true
	if response, err := n.Stage(t.Context(), l.question()); status.Code(err) != codes.Unavailable || len(n.failed) > 0 {
		t.Errorf("%v, %v", response, err)
	}
	disk.crowded = false
	if response, err := n.Stage(t.Context(), l.question()); !response.GetAccepted() {
		t.Errorf("asked again: %v, %v", response, err)
	}
}

func TestStageResponseNamesTheNode(t *testing.T) {
	l := newLab(t)
	var now atomic.Int64
	l.alter = func(c *Config) { c.Now = func() time.Time { return time.UnixMilli(now.Add(1)) } }
	n := l.open()
	defer n.Close()
	l.begin("points.geojson", "cities")
	response, err := n.Stage(t.Context(), l.question())
	prototest.Has(t, response, `node_id: "n1" incarnation: "i1" accepted: true services: 1`)
	if err != nil || response.GetDurationMs() == 0 {
		t.Errorf("%v, %v", response, err)
	}
	digest := l.environment().Operation.Digest
	other, _ := n.stages.take(labEnvironment, "other")
	if n.stages.has(labEnvironment, "other", nil) || other != nil || !n.stages.has(labEnvironment, digest, nil) {
		t.Error("the staged catalog is found by another digest, or not by its own")
	}
	built, _ := n.stages.take(labEnvironment, digest)
	built.Release()
	if n.stages.has(labEnvironment, digest, nil) {
		t.Error("it is there although it was taken")
	}
}

func TestStagingEndsWithItsOperationOrItsNode(t *testing.T) {
	for name, end := range map[string]func(*stages){
		"another operation": func(s *stages) { s.begin("production", 2, "d2") },
		"the node":          (*stages).close,
	} {
		synctest.Test(t, func(t *testing.T) {
			running := newStages()
			late := newStages()
			st, _ := running.begin("production", 1, "d1")
			running.start(t.Context(), st, func(ctx context.Context) { <-ctx.Done() })
			end(running)
			wait.Done(t, running.workers.Wait)

			st, _ = late.begin("production", 1, "d1")
			end(late)
			if late.closed {
				st, _ = late.begin("production", 3, "d3")
			}
			late.start(t.Context(), st, func(context.Context) { t.Errorf("it begins after the end of %s", name) })
			wait.Done(t, late.workers.Wait)
		})
	}
}

// failingFetch fails every request for data files with one error.
func failingFetch(err error) fetchFunc {
	return func(context.Context, []string, *replicator.Task) error { return err }
}

func newDataLab(t *testing.T) *lab {
	l := newLab(t)
	l.lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n2", Incarnation: "i2"}}})
	return l
}

func TestStagingClassifiesMissingFiles(t *testing.T) {
	for cause, want := range map[error]string{blobstore.ErrNoRoom: "abstains", dataset.ErrNoRoom: "is asked again", replicator.ErrNoHolder: "rejects", io.ErrUnexpectedEOF: "is asked again"} {
		l := newDataLab(t)
		n := l.open()
		l.beginWithFile("roads")
		state := l.store.State()
		staging, err := n.beginStaging(state, l.question(), func(env *fsm.Environment, st *staged) { n.stage(t.Context(), state, env, st, failingFetch(cause)) })
		got := "is asked again"
		if response, _ := staging.Answer(); response.GetAbstained() {
			got = "abstains"
		} else if strings.Contains(strings.Join(response.GetProblems(), ""), cause.Error()) {
			got = "rejects"
		}
		if err = errors.Join(err, n.Close()); got != want || err != nil {
			t.Errorf("%v: it %s, %v", cause, got, err)
		}
	}
}

// I38: a node has the policy's time for its checks, whatever its clock shows, also before the leader has sent the time.
func TestWrongClockDoesNotChangeTheTimeForChecks(t *testing.T) {
	for _, wrong := range []time.Duration{2 * time.Minute, 24 * time.Hour, -24 * time.Hour} {
		l := newLab(t)
		l.begin("points.geojson", "cities")
		op := l.environment().Operation
		begun := time.UnixMilli(l.store.State().Now())
		l.alter = func(c *Config) { c.Now = func() time.Time { return begun.Add(wrong) } }
		n := l.open()
		full := time.UnixMilli(op.Deadline).Sub(begun)
		if got := n.timeLeft(op); got != full || n.verificationTime(labEnvironment) != min(probeTimeout, full/2) {
			t.Errorf("wrong by %s: %s are left, want %s", wrong, got, full)
		}
		status, err := n.GetNodeStatus(t.Context(), &pb.GetNodeStatusRequest{ClusterTimeMs: begun.Add(5 * time.Second).UnixMilli()})
		if got := n.timeLeft(op); got != full-5*time.Second {
			t.Errorf("wrong by %s: five seconds later %s are left, of %s", wrong, got, full)
		}
		if err != nil || status.GetNowMs() != begun.Add(wrong).UnixMilli() {
			t.Errorf("wrong by %s: the node's vote on the time is %d, and not its own clock: %v", wrong, status.GetNowMs(), err)
		}
		_ = n.Close()
	}
}
