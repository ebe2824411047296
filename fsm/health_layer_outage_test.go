package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func tableGone(layers ...string) *pb.ServingFaultValue {
	return &pb.ServingFaultValue{Kind: fsm.FaultDatabase, Source: "GIS", Layers: layers, Message: "the table is gone"}
}

// reportFaults records what a node cannot serve of staging.
func (l *lab) reportFaults(node string, faults ...*pb.ServingFaultValue) {
	l.t.Helper()
	active := l.env("staging").Active
	served := &pb.ServedValue{
		Environment: "staging", Epoch: active.Epoch, ActivationIndex: active.Index, Digest: active.Digest,
		Healthy: len(faults) == 0, Faults: faults,
	}
	if len(faults) > 0 {
		served.Message = "something is broken"
	}
	l.ok(l.lead(&pb.ObserveNode{NodeId: node, Incarnation: node + "1", Available: true, Format: sixthFormat, Serves: []*pb.ServedValue{served}}))
}

// newHealthLab returns a lab whose target "health" lists only the events degraded and recovered.
func newHealthLab(t *testing.T, format uint32) *lab {
	target := hook("health")
	target.Events = []string{"degraded", "recovered"}
	l := newMessageLab(t, []*pb.NotificationValue{target})
	l.raise(format)
	l.deploy("staging", "s1")
	return l
}

// elapse lets time pass, and reports the health of staging whenever that is due, as a leader does.
func (l *lab) elapse(ms int64) {
	for ; ms > 0; ms -= second {
		l.advance(second)
		if due := l.env("staging").HealthDue(); due != 0 && due <= l.now {
			l.ok(l.lead(&pb.ReportHealth{Environment: "staging"}))
		}
	}
}

// announced checks all events of the target "health", each as its kind and layers.
func (l *lab) announced(want ...string) {
	l.t.Helper()
	var got []string
	for _, e := range l.undelivered("health") {
		got = append(got, strings.TrimSpace(e.Kind.String()+" "+e.Layers))
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("announced %q, want %q", got, want)
	}
}

func TestEachLastingLayerFaultIsAnnouncedOnce(t *testing.T) {
	l := newHealthLab(t, sixthFormat)
	l.reportFaults("a", tableGone("roads"))
	l.elapse(10 * second)
	l.reportFaults("b", tableGone("roads", "wells"))
	l.elapse(45 * second)
	l.reportFaults("c", tableGone("loading"))
	l.elapse(10 * second)
	l.reportFaults("c")
	l.newTerm()
	l.elapse(5 * minute)
	l.announced("degraded roads wells")

	l.reportFaults("b", tableGone("roads", "wells", "parcels"))
	l.elapse(5 * minute)
	l.announced("degraded roads wells", "degraded parcels")
	if got := l.undelivered("health")[1].Reason; got != "node b: layer parcels: the table is gone" {
		t.Errorf("the reason is %q", got)
	}

	l.reportFaults("b")
	l.elapse(10 * second)
	l.reportFaults("b", tableGone("parcels")) // the same outage
	l.elapse(5 * minute)
	l.reportFaults("b", tableGone("wells")) // a new one
	l.elapse(5 * minute)
	l.reportFaults("a")
	l.reportFaults("b")
	l.elapse(5 * minute)
	l.announced("degraded roads wells", "degraded parcels", "degraded wells", "recovered")
}

func TestOverlappingShortFaultsAreNotAnnounced(t *testing.T) {
	l := newHealthLab(t, sixthFormat)
	for _, layer := range []string{"roads", "wells", "parcels", "roads"} {
		l.reportFaults("a", tableGone(layer))
		l.elapse(50 * second)
	}
	l.reportFaults("a")
	l.elapse(5 * minute)
	l.announced()
}

func TestDamagedFeatureSilencesNoWorseFault(t *testing.T) {
	l := newHealthLab(t, sixthFormat)
	damaged := tableGone("roads")
	damaged.Partial = true
	l.reportFaults("a", damaged)
	l.elapse(5 * minute)
	l.reportFaults("b", tableGone("roads"))
	l.elapse(5 * minute)
	l.reportFaults("c", &pb.ServingFaultValue{Kind: fsm.FaultNode, Message: "the content is missing"})
	l.elapse(5 * minute)
	l.announced("degraded roads", "degraded roads", "degraded")
}

func TestReplayUpgradeAndRestoreRepeatNoFault(t *testing.T) {
	l := newHealthLab(t, fifthFormat)
	backup := l.save()
	l.reportFaults("a", tableGone("roads"))
	if faults := l.state.Node("a").Faults; len(faults) > 0 {
		t.Errorf("format 5 stores %+v", faults)
	}
	l.elapse(5 * minute)
	l.raise(sixthFormat)
	l.reportFaults("a", tableGone("roads"))
	l.elapse(5 * minute)
	l.ok(l.restore(l.bringBackup(backup, 4096), false))
	l.reportFaults("a", tableGone("roads"))
	l.reportFaults("b")
	l.reportFaults("c")
	l.elapse(5 * minute)
	l.reportFaults("a")
	l.elapse(5 * minute)
	l.announced("degraded", "recovered")
}

// I25
func TestLayerFaultHoldsOnlyRelatedChangesAtAGate(t *testing.T) {
	for name, test := range map[string]struct {
		version string
		fault   *pb.ServingFaultValue
		holds   bool
	}{
		"another layer":       {mistake, tableGone("wells"), false},
		"another source":      {"data_source_other:d1: " + firstLayers, tableGone("wells"), false},
		"the layer":           {mistake, tableGone("Roads"), true},
		"its access":          {privateRoads + firstLayers, tableGone("roads"), true},
		"its source":          {"data_source_gis:d1: " + firstLayers, tableGone("wells"), true},
		"the settings":        {"roads:d1:x1 the_settings:d1: wells:d1:y1", tableGone("wells"), true},
		"a fault of the node": {mistake, &pb.ServingFaultValue{Kind: fsm.FaultNode}, true},
	} {
		t.Run(name, func(t *testing.T) {
			g := newLayered(t)
			id := g.both(test.version)
			opens := g.env("staging").Active.At + hour
			g.reportFaults("a", test.fault)
			if test.holds {
				g.watch(2 * hour)
				g.closed(id)
				g.reportFaults("a")
				opens = g.now + hour
			}
			g.opensAt(id, opens)
		})
	}
}

func TestShortLayerFaultDelaysAGateWithoutRestartingIt(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	g.watch(hour - 10*second)
	g.reportFaults("a", tableGone("roads"))
	g.watch(30 * second)
	g.closed(id)
	g.reportFaults("a")
	g.run("production", id)
}
