package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// deployLayers deploys a commit a second from now, and returns the time of its activation.
func (l *lab) deployLayers(commit string, layers ...*pb.LayerValue) int64 {
	l.t.Helper()
	l.advance(1000)
	l.ok(l.begin("production", l.commit("production", commit)))
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.lead(&pb.Activate{
		Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"),
		Voters: []string{"a", "b", "c"}, Layers: layers,
	}))
	l.ok(l.finish("production", "a", "b", "c"))
	return l.env("production").Active.At
}

func (l *lab) expectLayerTimes(want ...int64) {
	l.t.Helper()
	var got []int64
	for _, layer := range l.state.LayerTimes("production") {
		got = append(got, layer.Updated)
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the layers were updated at %v, want %v", got, want)
	}
}

func layerWith(fingerprint uint64) *pb.LayerValue { return &pb.LayerValue{Fingerprint: fingerprint} }

func TestReplayLayerTimesFollowActivations(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()))
	l.raise(fourthFormat)
	l.deployLayers("c0", layerWith(1))
	l.expectLayerTimes() // I11: a node of the previous release would not have the record

	l.raise(fifthFormat)
	first := l.deployLayers("c1", layerWith(1), layerWith(2), layerWith(3))
	second := l.deployLayers("c2", layerWith(1), layerWith(4), &pb.LayerValue{Fingerprint: 5, Equivalent: 3})
	l.expectLayerTimes(first, second, first)
	third := l.deployLayers("c3", layerWith(1), layerWith(2), layerWith(5))
	l.expectLayerTimes(first, third, first)
	l.deployLayers("c4")
	l.expectLayerTimes()
}

func TestRestoreUpdatesTheLayersThatItChanges(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()))
	first := l.deployLayers("c1", layerWith(1), layerWith(2))
	backup := l.save()
	l.deployLayers("c2", layerWith(1), layerWith(3))
	l.advance(1000)
	l.ok(l.restore(l.bringBackup(backup, 1<<16), false))
	l.expectLayerTimes(first, l.env("production").Active.At)

	fresh := newRestoreLab(t, "another", l.state.Meta().ClusterName)
	fresh.advance(10_000)
	fresh.ok(fresh.restore(fresh.bringBackup(backup, 1<<16), false))
	fresh.expectLayerTimes(first, first)
}

func TestReplayLayerTimesFollowTheClockThatIsSetBack(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()))
	l.raise(fifthFormat)
	first := l.deployLayers("c1", layerWith(1))
	right := first + 5000
	l.advance(100 * fsm.ClockTolerance)
	l.deployLayers("c2", layerWith(1), layerWith(2))
	l.now = right
	l.ok(l.lead(&pb.CorrectTime{TimeMs: right}))
	l.expectLayerTimes(first, right)
}
