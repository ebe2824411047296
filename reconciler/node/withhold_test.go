package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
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
