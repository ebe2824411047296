package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// numberedLayer continues busyLayers with another live layer.
const numberedLayer = `      - { id: live%d, title: Live, datasource: gis, table: cities, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: name, type: string }, { name: population, type: integer }] }
`

// busyLiveLayers spreads the leader's readers over several live layers, which must not get more turns than a single one.
func busyLiveLayers(ctx context.Context, b *bench) error {
	const count = 4
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		s := startBusySite(t, database, harness.Options{})
		layers := []byte(busyLayers)
		for i := range count {
			layers = fmt.Appendf(layers, numberedLayer, i+1)
		}
		s.Repo.Write(busyFolder+"layers/busy.yaml", string(layers))
		s.commit()
		s.CLI("environment", "sync", busyEnvironment).Expect(t, 0)
		idle := s.operate(ctx, time.Duration(b.rounds)*busyRound, s.Leader())
		b.add("busy-layers/idle/rollback", "ms", goal{}, idle.rollbacks...)
		load := readLoad{path: fmt.Sprintf(`"live" .. r(%d) .. "/items?limit=1000&offset=" .. r(1000)`, count)}
		for _, connections := range b.connections {
			b.operateUnderLoad(ctx, s, fmt.Sprint("busy-layers/", connections), load, connections, idle)
		}
	})
}
