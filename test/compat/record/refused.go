//go:build linux

package main

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// decidedLayers has one layer for each decision, and a live layer without properties.
const decidedLayers = `datasources:
  - { id: fixed, type: CSV, path: /data/fixed.csv }
  - { id: undone, type: CSV, path: /data/undone.csv }
  - { id: rejected, type: CSV, path: /data/rejected.csv }
  - { id: cancelled, type: CSV, path: /data/cancelled.csv }
  - { id: town, type: SQLite, connectionString: "Data Source=town.db" }
services:
  - id: data
    layers:
      - { id: fixed, title: Fixed, datasource: fixed, idColumn: id }
      - { id: undone, title: Undone, datasource: undone, idColumn: id }
      - { id: rejected, title: Rejected, datasource: rejected, idColumn: id }
      - { id: cancelled, title: Cancelled, datasource: cancelled, idColumn: id }
      - { id: homes, title: Homes, datasource: town, table: homes, geometryColumn: geom, geometryType: Point, srid: 4326 }
`

// guessedLayers state neither an encoding nor a time zone.
const guessedLayers = `datasources:
  - { id: stops, type: CSV, path: /data/stops.csv }
  - { id: departures, type: CSV, path: /data/departures.csv }
  - { id: events, type: GeoJSON, path: /data/events.geojson }
  - { id: town, type: SQLite, connectionString: "Data Source=town.db" }
services:
  - id: data
    layers:
      - { id: stops, title: Stops, datasource: stops }
      - { id: departures, title: Departures, datasource: departures, properties: [{ name: leaves, type: datetime }] }
      - { id: events, title: Events, datasource: events, properties: [{ name: starts, type: datetime }] }
      - { id: markets, title: Markets, datasource: town, table: markets, geometryColumn: geom, geometryType: Point, srid: 4326,
          properties: [{ name: opens, type: datetime }] }
`

const marketsTable = `
CREATE TABLE markets (id INTEGER PRIMARY KEY, opens DATETIME, geom BLOB);
INSERT INTO markets SELECT id, '2030-06-01T08:30:00', geom FROM homes`

// refused starts a one-node cluster in the state that data.Refused describes.
func refused(t testing.TB) *harness.Cluster {
	c := startRecording(t, data.Refused)
	execute(t, c, townTables)
	execute(t, c, marketsTable)
	rename := func(layer, name string) {
		c.Repo.Write("data/"+layer+".csv", fmt.Sprintf("id,name,lon,lat\n1,%s,7.3,45.7\n2,Biella,8.1,45.6\n", name))
	}
	for _, layer := range []string{"fixed", "undone", "rejected", "cancelled"} {
		rename(layer, "Aosta")
	}
	c.Repo.Write("data/stops.csv", "name,lon,lat\nZ\xfcrich,8.5,47.4\nGen\xe8ve,6.1,46.2\n") // windows-1252
	c.Repo.Write("data/departures.csv", "leaves,lon,lat\n2030-06-01T08:30:00,7.3,45.7\n")
	c.Repo.Write("data/events.geojson", eventsWithoutZone)
	writeLayers(c, production, decidedLayers)
	writeLayers(c, staging, guessedLayers)
	publish(t, c, "Publish the town")

	refuse := func(decision, layer string) {
		rename(layer, "Wrong")
		d := awaiting(t, c, propose(t, c, "Change the layer "+layer))
		c.CLI("deployment", decision, d.GetId(), "--approver", "operator", "--reason", "a wrong name").Expect(t, 0)
	}
	refuse("reject", "fixed")
	rename("fixed", "Aoste")
	publish(t, c, "Correct the name")

	rename("undone", "Wrong")
	publish(t, c, "Change the layer undone")
	c.CLI("deployment", "rollback", "-e", production, "--approver", "operator", "--reason", "a wrong name").Expect(t, 0)
	c.AwaitSettled(production)

	refuse("reject", "rejected")
	refuse("cancel", "cancelled")
	return c
}
