package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func rowsOf(layer string, messages ...string) *pb.LayerRowsValue {
	value := &pb.LayerRowsValue{Layer: layer, Definition: "d1", HadFeatures: true}
	for _, message := range messages {
		value.Findings = append(value.Findings, &pb.RowFindingValue{Code: fsm.FindingCheckFailed, Subject: "c1", Message: message})
	}
	return value
}

func (l *lab) observeRows(layers ...*pb.LayerRowsValue) {
	l.t.Helper()
	l.ok(l.lead(&pb.ObserveRows{Environment: "staging", Epoch: l.state.Meta().Epoch, Layers: layers}))
}

func TestRowFindingsAreAnnouncedOnceAndLeaveHealthAlone(t *testing.T) {
	l := newHealthLab(t, sixthFormat)
	l.observeRows(rowsOf("roads"), rowsOf("wells"))
	l.observeRows(rowsOf("roads", "3 rows fail"), rowsOf("wells", "1 row fails"))
	l.newTerm()
	l.observeRows(rowsOf("roads", "4 rows fail"))
	l.elapse(5 * minute)
	l.announced("data-alert roads wells")
	if env := l.env("staging"); env.Health != fsm.Healthy || env.DegradedSince != 0 {
		t.Errorf("the environment is %s", env.Health)
	}
	l.observeRows(rowsOf("roads"), &pb.LayerRowsValue{Layer: "wells"})
	l.announced("data-alert roads wells", "data-cleared roads wells")
	if record := l.state.LayerRows("staging", "wells"); record != nil {
		t.Errorf("a removed layer keeps %+v", record)
	}
}

func TestRestoreResetsBaselines(t *testing.T) {
	l := newHealthLab(t, sixthFormat)
	l.observeRows(rowsOf("roads"), rowsOf("wells"))
	backup := l.save()
	l.observeRows(rowsOf("roads", "3 rows fail"))
	epoch := l.state.Meta().Epoch
	l.ok(l.restore(l.bringBackup(backup, 4096), false))
	for record := range l.state.WatchedLayers("staging") {
		if record.Definition != "" || record.HadFeatures {
			t.Errorf("a baseline survives: %+v", record)
		}
	}
	l.refused(l.lead(&pb.ObserveRows{Environment: "staging", Epoch: epoch}), fsm.ClassAborted, "stale_epoch")
	l.observeRows(rowsOf("roads", "3 rows fail"))
	l.announced("data-alert roads")
}

func TestReplayKeysNeedFormatSevenAndSurviveARestore(t *testing.T) {
	keyed := func(layer, key string) *pb.LayerRowsValue {
		return &pb.LayerRowsValue{Layer: layer, Key: key, KeyTable: layer}
	}
	l := newHealthLab(t, sixthFormat)
	l.observeRows(keyed("roads", "id"))
	if record := l.state.LayerRows("staging", "roads"); record != nil {
		t.Errorf("format 6 stores %+v", record)
	}
	l = newHealthLab(t, format.FixedKeys)
	l.observeRows(keyed("roads", "old"), keyed("wells", "saved"))
	backup := l.save()
	l.observeRows(keyed("roads", "present"), keyed("wells", ""), keyed("parks", "new"))
	l.ok(l.restore(l.bringBackup(backup, 4096), false))
	for layer, want := range map[string]string{"roads": "present", "wells": "saved", "parks": "new"} {
		if record := l.state.LayerRows("staging", layer); record == nil || record.Key != want {
			t.Errorf("%s has %+v, want the key %s", layer, record, want)
		}
	}
}

func TestFailedRowCheckCanBeRetriedAndRejectsNothingAtAGate(t *testing.T) {
	g := newLayered(t)
	production, staging := g.record(mistake, mistake)
	g.ok(g.begin("staging", staging))
	g.ok(g.lead(&pb.RecordStaging{
		Environment: "staging", ExpectedSequence: g.env("staging").Sequence, Operation: g.operation("staging"),
		FailedChecks: []string{"3 rows fail"},
	}))
	if d := g.is(staging, fsm.Failed); d.ReasonCode != "check_failed" || d.Error != "3 rows fail" {
		t.Errorf("%s: %s", d.ReasonCode, d.Error)
	}
	if rejected := g.deployment(production).Evidence.Rejected; len(rejected) > 0 {
		t.Errorf("the gate rejects %q", rejected)
	}
	g.refused(g.rollback("staging", ""), fsm.ClassPrecondition, "not_active")
	g.ok(g.submit("ann", &pb.RetryCommand{DeploymentId: staging}))
	g.serve(staging)
	g.opensAt(production, g.env("staging").Active.At+hour)
}
