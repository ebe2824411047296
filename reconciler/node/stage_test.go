package node

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/internal/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// The reason for a refusal is the first error, whatever warnings come before it.
func TestReasonsOfRefusals(t *testing.T) {
	warning, wrong := catalog.Problem{Severity: catalog.Warning, Message: "odd"}, catalog.Problem{Severity: catalog.Error, Message: "wrong"}
	if err := problemError([]catalog.Problem{warning, wrong}); err == nil || !strings.Contains(err.Error(), "wrong") {
		t.Error(err)
	}
	if err := problemError([]catalog.Problem{warning}); !errors.Is(err, errNoBundle) {
		t.Error(err)
	}
	encoded, _, _ := encodedContent(t, `{"services": [`)
	if model, _, err := parse("x", encoded); err == nil || model != nil {
		t.Errorf("a broken file became %+v", model)
	}
	n := newLab(t).open()
	defer func() { _ = n.Close() }()
	lost := &catalog.Model{Services: []catalog.Service{{ID: "s", Layers: []catalog.Layer{{ID: "l", DataSource: "gone"}}}}}
	if built, err := n.build(t.Context(), labEnvironment, "d", "d1", lost); err == nil || built != nil {
		t.Errorf("a layer without a data source became %+v", built)
	}
}

// A leader may ask about an operation that ended meanwhile. That is neither a yes nor a no.
func TestQuestionsAboutOtherOperations(t *testing.T) {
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
		if answer, err := n.Stage(t.Context(), question); status.Code(err) != codes.FailedPrecondition {
			t.Errorf("%s: %v, %v", name, answer, err)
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

func TestWantOfDescriptorsNeitherRejectsNorEndsTheNode(t *testing.T) {
	l, disk := newLab(t), &crowdedDisk{}
	l.disk = disk
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "cities")
	disk.crowded = true
	if answer, err := n.Stage(t.Context(), l.question()); status.Code(err) != codes.Unavailable || len(n.failed) > 0 {
		t.Errorf("%v, %v", answer, err)
	}
	disk.crowded = false
	if answer, err := n.Stage(t.Context(), l.question()); !answer.GetAccepted() {
		t.Errorf("asked again: %v, %v", answer, err)
	}
}
