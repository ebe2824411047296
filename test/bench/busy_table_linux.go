package main

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// distantView takes 50 ms for each query but next to no CPU time, like a table on another machine.
const distantView = `CREATE VIEW distant AS WITH delay AS MATERIALIZED (SELECT pg_sleep(0.05))
	SELECT t.* FROM (SELECT * FROM towns LIMIT 100) t, delay;
	GRANT SELECT ON distant TO ` + readerName

// distantLayer continues busyLayers. Its argument changes the filter, so that each node has to query the view.
const distantLayer = `      - { id: distant, title: Distant, datasource: gis, table: distant, idColumn: id, geometryColumn: geom,
          geometryType: Point, srid: 4326, filter: "population > %d", properties: [{ name: population, type: integer }] }
`

// overflowConnections is more than the queue for a database holds, and less than a node accepts from one address.
const overflowConnections = 1016

// busyTable rolls back the live layer whose readers fill the leader's queue for the database.
func busyTable(ctx context.Context, b *bench) error {
	return b.withLiveTable(ctx, func(t testing.TB, database string) {
		s := startBusySite(t, database, harness.Options{})
		s.edit = func() {
			s.Repo.Write(busyFolder+"layers/busy.yaml", busyLayers+fmt.Sprintf(distantLayer, s.commits))
		}
		s.commit()
		s.CLI("environment", "sync", busyEnvironment).Expect(t, 0)
		length := time.Duration(b.rounds) * busyRound
		idle := s.operate(ctx, length, s.Leader())
		b.add("busy-table/idle/rollback", "ms", goal{}, idle.rollbacks...)
		load := readLoad{path: `"distant/items?limit=10&offset=" .. r(50)`}
		for _, connections := range append(slices.Clip(b.connections), overflowConnections) {
			b.operateUnderLoad(ctx, s, fmt.Sprint("busy-table/", connections), load, connections, idle)
			clock.Sleep(ctx, busyRound/2) // the node drops the abandoned requests
		}
	})
}
