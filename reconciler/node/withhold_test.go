package node

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestLaggingNodeWithholdsTheLayersThatTheActiveVersionNarrows(t *testing.T) {
	l := newLab(t)
	now := time.UnixMilli(l.store.State().Now())
	l.alter = func(c *Config) { c.Now = func() time.Time { return now } }
	n := l.open()
	defer func() { _ = n.Close() }()
	activate := func(properties map[string]string) string {
		var sources, layers []string
		for id, names := range properties {
			sources = append(sources, fmt.Sprintf(`{"id":%q,"type":"GeoJSON","connectionString":"%[1]s.geojson"}`, id))
			layers = append(layers, fmt.Sprintf(`{"id":%q,"title":"T","datasource":%[1]q,"geometryType":"Point","srid":4326,"properties":[%s]}`, id, names))
		}
		l.beginRecorded(l.recordFiles(`{"datasources":[`+strings.Join(sources, ",")+`]}`,
			`{"services":[{"id":"s","title":"S","layers":[`+strings.Join(layers, ",")+`]}]}`))
		l.activate()
		l.finish()
		return l.environment().Active.Digest
	}
	expect := func(when, digest string, want ...string) {
		t.Helper()
		got, _ := n.Restrictions(l.focus, digest)
		if !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("%s: %q, want %q", when, got, want)
		}
	}
	const name = `{"name":"name","type":"string"}`
	const both = name + `,{"name":"owner","type":"string"}`
	old := activate(map[string]string{"narrowed": both, "removed": name, "same": name, "widened": name})
	l.catchUp(n)
	active := activate(map[string]string{"narrowed": name, "same": name, "widened": both})
	expect("during an ordinary activation", old)
	now = now.Add(time.Hour)
	expect("while the node lags", old, model.Withheld("narrowed"), model.Withheld("removed"))
	l.catchUp(n)
	expect("after it has caught up", active)
}

// A restore is not staged, so every node lags, and nobody else could serve the layer.
func TestRestoreWithholdsNoLayer(t *testing.T) {
	l := newLab(t)
	now := time.UnixMilli(l.store.State().Now())
	l.alter = func(c *Config) { c.Now = func() time.Time { return now } }
	n := l.open()
	defer func() { _ = n.Close() }()
	l.begin("points.geojson", "roads")
	l.activate()
	l.finish()
	l.catchUp(n)
	var backup bytes.Buffer
	if err := fsm.WriteSnapshot(&backup, l.store.State()); err != nil {
		t.Fatal(err)
	}
	l.begin("points.geojson", "roads", "rivers")
	l.activate()
	l.finish()
	l.catchUp(n)
	served := l.environment().Active.Digest
	digest := versioncodec.Digest(backup.Bytes())
	upload := &pb.StoreBackup{UploadId: "u", Digest: digest, Total: 1, Data: backup.Bytes()}
	l.decide("ann", &pb.Payload{Command: &pb.Payload_StoreBackup{StoreBackup: upload}})
	restore := &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "a drill"}
	restore.Withheld = []*pb.WithheldValue{{Environment: l.focus, Activation: l.environment().Active.Index}}
	l.decide("ann", &pb.Payload{Command: &pb.Payload_RestoreBackup{RestoreBackup: restore}})
	now = now.Add(time.Hour)
	if got, _ := n.Restrictions(l.focus, served); len(got) > 0 {
		t.Errorf("the restrictions are %q", got)
	}
}

// I34. The node lacks the new files, so it knows only what the plans say about them.
func TestLaggingNodeWithholdsADataFileUnlessNothingWasRemovedFromIt(t *testing.T) {
	const servedFile = `{"type":"FeatureCollection","features":[]}`
	type commit struct {
		file string
		plan []byte
	}
	encode := func(plan plans.Plan) []byte {
		plan.Risk = model.RiskLow
		encoded, err := plans.Encode(plan)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
	change := func(file string, summary *datachange.Summary) commit {
		return commit{file, encode(plans.Plan{Modified: []plans.Change{{ID: "roads", Data: summary}}})}
	}
	grown := change("grown", &datachange.Summary{Added: 1})
	shrunk := change("shrunk", &datachange.Summary{Removed: 1})
	retitled := change(servedFile, nil)
	narrowed := change("narrowed", &datachange.Summary{Columns: &datachange.ColumnChanges{Removed: []string{"owner"}}})
	dropped := commit{"dropped", encode(plans.Plan{Removed: []plans.Item{{ID: "roads"}}})}
	for name, test := range map[string]struct {
		missed             []commit
		rollBack, withheld bool
	}{
		"unchanged file":           {missed: []commit{retitled}},
		"added rows":               {missed: []commit{grown}},
		"added rows, then a title": {missed: []commit{grown, change("grown", nil)}},
		"removed rows":             {missed: []commit{shrunk}, withheld: true},
		"removed columns":          {missed: []commit{narrowed}, withheld: true},
		"removed, then added rows": {missed: []commit{shrunk, grown}, withheld: true},
		"added, then removed rows": {missed: []commit{grown, shrunk}, withheld: true},
		"removed, then restored":   {missed: []commit{shrunk, retitled}},
		"layer removed in between": {missed: []commit{dropped, grown}, withheld: true},
		"not compared":             {missed: []commit{change("other", nil)}, withheld: true},
		"unreadable plan":          {missed: []commit{{"other", []byte("{")}, grown}, withheld: true},
		"rollback":                 {missed: []commit{grown, change("more", &datachange.Summary{Added: 1})}, rollBack: true, withheld: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newDataLab(t)
			now := time.UnixMilli(l.store.State().Now())
			l.alter = func(c *Config) { c.Now = func() time.Time { return now } }
			n := l.open()
			defer func() { _ = n.Close() }()
			deploy := func(c commit) string {
				const service = `{"id":"s","title":"Version %d","layers":[{"id":"roads","title":"T","datasource":"a","geometryType":"Point","srid":4326}]}`
				digest := l.beginWithServices(c.file, fmt.Sprintf(service, l.index), c.plan)
				l.activate()
				l.finish()
				return digest
			}
			if _, err := n.Data().Blobs().Put(int64(len(servedFile)), strings.NewReader(servedFile)); err != nil {
				t.Fatal(err)
			}
			served := deploy(retitled)
			l.catchUp(n)
			for _, c := range test.missed {
				deploy(c)
			}
			if test.rollBack {
				l.decide("ann", &pb.Payload{Command: &pb.Payload_Rollback{Rollback: &pb.RollbackCommand{Environment: l.focus, Reason: "wrong"}}})
				l.beginRecorded("")
				l.activate()
			}
			now = now.Add(time.Hour)
			if got, _ := n.Restrictions(l.focus, served); slices.Contains(got, model.Withheld("roads")) != test.withheld {
				t.Errorf("the restrictions are %q", got)
			}
		})
	}
}
