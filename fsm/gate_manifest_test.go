package fsm_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestManifestComesInOrderAndOnlyIfNeeded(t *testing.T) {
	l := storeLab(t, 100)
	l.deploy("production", "c1")
	part := func(digest string, offset uint32) fsm.Result {
		return l.lead(&pb.StoreManifest{Environment: "production", Digest: digestOf(digest), Offset: offset, Total: 2, Components: []*pb.ComponentValue{{Name: fmt.Sprint("layer", offset)}}})
	}
	l.refused(part("not kept", 0), fsm.ClassExists, "not_needed")
	l.refused(part("c1", 1), fsm.ClassAborted, "chunk_out_of_order")
	l.ok(part("c1", 0))
	l.ok(part("c1", 0)) // a new leader begins again
	l.ok(part("c1", 1))
	l.refused(part("c1", 0), fsm.ClassExists, "not_needed")
	if m := l.state.Manifest("production", digestOf("c1")); m == nil || !slices.Equal(m.Components, []fsm.Component{{Name: "layer0"}, {Name: "layer1"}}) {
		t.Errorf("%+v", m)
	}
}

func TestAddedComponentWasEmptyBefore(t *testing.T) {
	roads := fsm.Component{Name: "roads", Definition: "d1"}
	got := maps.Collect(fsm.ChangedComponents(nil, []fsm.Component{roads}))
	if was := (fsm.Component{Name: "roads"}); got[was] != roads || !slices.Equal(roads.Brings(fsm.Component{Data: "x"}), []string{"d1"}) {
		t.Errorf("%+v", got)
	}
}
