//go:build linux

package main

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// zones has two squares of 100 km in EPSG:3832, in which 180° is at x = 3,339,585. The second one crosses it.
const zones = `{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::3832"}},"features":[
{"type":"Feature","id":1,"properties":{"name":"West"},"geometry":{"type":"Polygon","coordinates":
[[[3200000,-1900000],[3300000,-1900000],[3300000,-1800000],[3200000,-1800000],[3200000,-1900000]]]}},
{"type":"Feature","id":2,"properties":{"name":"Across"},"geometry":{"type":"Polygon","coordinates":
[[[3300000,-1900000],[3400000,-1900000],[3400000,-1800000],[3300000,-1800000],[3300000,-1900000]]]}}]}
`

const zonesLayer = `datasources:
  - { id: zones, type: GeoJSON, path: /data/zones.geojson }
services:
  - id: sea
    layers:
      - { id: zones, title: Zones, datasource: zones }
`

// team starts a one-node cluster in the state that data.Team describes.
func team(t testing.TB) *harness.Cluster {
	// The cluster begins with 0.10.0, whose rollback requests never expire. One of 0.11.0 would expire within a year.
	kiosks := table{name: "kiosks", rows: 40}
	options := recordingOptions(data.Team)
	options.Program = released.Binary(t, released.Tenth)
	c := startWithDatabase(t, options, kiosks)
	c.AwaitServed(staging, c.Repo.Commits()[0])
	requestRollback(t, c.Cluster)

	node := c.Nodes[0]
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	node.AwaitReady()
	c.AwaitHealthy()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)

	c.Repo.Write("data/zones.geojson", zones)
	c.Repo.Write("environments/production/layers/zones.yaml", zonesLayer)
	c.deploy("Publish the kiosks and the zones", kiosks)
	c.load("kiosks", "DELETE FROM kiosks WHERE id = 1", "Published")
	c.CLI("capture", "rollback", "kiosks", "-e", production, "--approver", "operator", "--reason", "it is open").Expect(t, 0)

	c.CLI("environment", "pause", development, "--approver", "admin", "--reason", "an incident").Expect(t, 0)
	c.CLI("environment", "pause", development, "--approver", "pipeline", "--reason", "a migration", "--until", data.PauseEnd).Expect(t, 0)
	return c.Cluster
}
