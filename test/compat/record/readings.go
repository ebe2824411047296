//go:build linux

package main

import (
	"fmt"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// lenientLayers has one layer for each way in which later dialects read a file differently.
const lenientLayers = `datasources:
  - { id: hidden, type: GeoJSON, path: /data/hidden.geojson }
  - { id: quoted, type: GeoJSON, path: /data/quoted.geojson }
  - { id: ruled, type: CSV, path: /data/ruled.csv }
  - { id: tagged, type: CSV, path: /data/tagged.csv }
  - { id: towns, type: CSV, path: /data/towns.csv, encoding: gbk }
  - { id: sites, type: GeoJSON, path: /data/sites.geojson }
services:
  - id: data
    layers:
      - { id: hidden, title: Hidden, datasource: hidden, filter: "status = 'open'" }
      - { id: quoted, title: Quoted, datasource: quoted }
      - { id: ruled, title: Ruled, datasource: ruled }
      - { id: tagged, title: Tagged, datasource: tagged }
      - { id: towns, title: Towns, datasource: towns, properties: [{ name: name, type: string }, { name: zip, type: integer }] }
      - { id: sites, title: Sites, datasource: sites }
`

// unknownKeysLayer has keys that later dialects know, with values that they refuse.
const unknownKeysLayer = `datasources:
  - { id: budgets, type: CSV, path: /data/budgets.csv }
services:
  - id: data
    layers:
      - { id: budgets, title: Budgets, datasource: budgets, minZoom: auto, time: yearly }
`

// lenient starts a one-node cluster in the state that data.Lenient describes.
func lenient(t testing.TB) *harness.Cluster {
	c := startRecording(t, data.Lenient)
	c.Repo.Write("data/hidden.geojson", `{"type":"FeatureCollection","features":[
{"type":"Feature","id":7,"properties":{"status":"closed"},"geometry":{"type":"Point","coordinates":[7.1,45.7]}},
{"type":"Feature","id":7,"properties":{"status":"open"},"geometry":{"type":"Point","coordinates":[7.2,45.7]}}]}`)
	c.Repo.Write("data/quoted.geojson", `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"name":"Plain"},"geometry":{"type":"Point","coordinates":[7.1,45.7]}},
{"type":"Feature","id":2,"properties":{"name":"Quoted"},"geometry":{"type":"Point","coordinates":["7.2","45.7"]}}]}`)
	const rows = "Aosta,7.3,45.7\nBiella,8.1,45.6\n"
	c.Repo.Write("data/ruled.csv", "name,lon,lat\n----,---,---\n"+rows)
	c.Repo.Write("data/tagged.csv", "name,lon,lat\n#loc+name,#geo+lon,#geo+lat\n"+rows)
	c.Repo.Write("data/towns.csv", "name,zip,lat,lon\n北京,01067,39.9,116.4\n")
	c.Repo.Write("data/towns.csvt", "String,String,Real,Real\n")
	c.Repo.Write("data/sites.geojson",
		`{"type":"Feature","crs":{"properties":{"name":"EPSG:4277"}},"geometry":{"type":"Point","coordinates":[2.5,52]}}`)
	c.Repo.Write("data/budgets.csv", "name,lon,lat\n"+rows)
	writeLayers(c, production, lenientLayers)
	writeLayers(c, staging, unknownKeysLayer)
	publish(t, c, "Publish the files")
	return c
}

// boundary is one square of 70 km in the Fiji Map Grid, which crosses 180°.
const boundary = `{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::3460"}},"features":[
{"type":"Feature","id":1,"properties":{"name":"Across"},"geometry":{"type":"Polygon","coordinates":
[[[2100000,4000000],[2170000,4000000],[2170000,4070000],[2100000,4070000],[2100000,4000000]]]}}]}
`

// eventsWithoutZone has a time without a zone.
const eventsWithoutZone = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"properties":{"starts":"2030-06-01T08:30:00"},"geometry":{"type":"Point","coordinates":[7.3,45.7]}}]}
`

const pacificLayers = `datasources:
  - { id: zones, type: GeoJSON, path: /data/zones.geojson }
  - { id: boundary, type: GeoJSON, path: /data/boundary.geojson }
  - { id: events, type: GeoJSON, path: /data/events.geojson }
services:
  - id: sea
    layers:
      - { id: zones, title: Zones, datasource: zones }
      - { id: boundary, title: Boundary, datasource: boundary, srid: 3460 }
      - { id: events, title: Events, datasource: events, properties: [{ name: starts, type: datetime }] }
`

// pacific starts a one-node cluster in the state that data.Pacific describes.
func pacific(t testing.TB) *harness.Cluster {
	c := startRecording(t, data.Pacific)
	c.Repo.Write("data/zones.geojson", zones)
	c.Repo.Write("data/boundary.geojson", boundary)
	c.Repo.Write("data/events.geojson", eventsWithoutZone)
	writeLayers(c, production, pacificLayers)
	publish(t, c, "Publish the files")
	return c
}

// startRecording starts a cluster with recordingOptions, and waits until all but production serve the first commit.
func startRecording(t testing.TB, name string) *harness.Cluster {
	c := harness.Start(t, recordingOptions(name))
	for _, environment := range c.Environments {
		if environment != production {
			c.AwaitServed(environment, c.Repo.Commits()[0])
		}
	}
	return c
}

// writeLayers replaces the layers of an environment, without committing.
func writeLayers(c *harness.Cluster, environment, definitions string) {
	c.Repo.Write(fmt.Sprintf("environments/%s/layers/all.yaml", environment), definitions)
	c.Repo.Write(fmt.Sprintf("environments/%s/metadata.json", environment), `{"include":["layers/*.yaml"],"services":[]}`)
}

// propose commits the working tree, and requests a sync of every environment.
func propose(t testing.TB, c *harness.Cluster, message string) string {
	changed := c.Repo.Commit(message)
	for _, environment := range c.Environments {
		c.CLI("environment", "sync", environment).Expect(t, 0)
	}
	return changed
}

// publish commits the working tree, approves it where that is needed, and waits until every environment serves it.
func publish(t testing.TB, c *harness.Cluster, message string) {
	changed := propose(t, c, message)
	for _, environment := range c.Environments {
		harness.Eventually(t, harness.DeployWithin, func() error {
			e, err := c.Environment(environment)
			if err != nil || e.GetDeployedCommit() == changed || e.GetSyncedCommit() == changed {
				return err
			}
			deployments, err := c.Deployments(environment)
			for _, d := range deployments {
				if d.GetCommit() == changed && d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
					c.CLI("deployment", "approve", d.GetId(), "--approver", "grace", "--comment", "looks good").Expect(t, 0)
				}
			}
			return fmt.Errorf("%s does not serve %.7s: %v (%v)", environment, changed, e.GetCurrentDeployment(), err)
		})
		c.AwaitServed(environment, changed)
		c.AwaitSettled(environment)
	}
}
