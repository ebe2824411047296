//go:build linux

package main

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// narrowedLayers takes the further keys of "homes" and "wells".
const narrowedLayers = `datasources:
  - { id: homes, type: CSV, path: /data/homes.csv }
  - { id: wells, type: CSV, path: /data/wells.csv }
  - { id: trails, type: CSV, path: /data/trails.csv }
services:
  - id: city
    layers:
      - { id: homes, title: Homes, datasource: homes%s }
      - { id: wells, title: Wells, datasource: wells%s }
      - { id: trails, title: Trails, datasource: trails }
`

// narrowed starts a one-node cluster in the state that data.Narrowed describes.
func narrowed(t testing.TB) *harness.Cluster {
	options := recordingOptions(data.Narrowed)
	options.RepositoryOf = func(dir string) string { return data.LinkRepository(t, data.Narrowed, dir) }
	options.Adjust = harness.IdentifyReaders // a private layer is refused if nobody could read it
	c := harness.Start(t, options)
	c.AwaitServed(development, c.Repo.Commits()[0])
	c.Repo.Write("data/homes.csv", "name,owner,status,lon,lat\nMill,Ada,listed,7.3,45.7\nFarm,Grace,unlisted,7.4,45.8\n")
	c.Repo.Write("data/wells.csv", "name,lon,lat\nDeep Well,7.3,45.7\n")
	c.Repo.Write("data/trails.csv", "name,lon,lat\nRidge,7.3,45.7\n")
	writeLayers(c, production, fmt.Sprintf(narrowedLayers, "", ""))
	publish(t, c, "Publish everything")
	c.CLI("cluster", "snapshot", "save", filepath.Join(c.Dir, data.OpenBackup)).Expect(t, 0)

	const (
		extract = `, filter: "status = 'listed'", properties: [{ name: name, type: string }]`
		whole   = "      - { id: homes-all, title: All homes, datasource: homes, access: private }\n"
	)
	writeLayers(c, production, fmt.Sprintf(narrowedLayers, extract, ", access: private")+whole)
	c.Repo.Write(".gitops/deployment-policy.yaml", "environments:\n  production: {minimumApprovers: 2}\n")
	publish(t, c, "Publish less, and require two approvers")
	applyShorterPollInterval(t, c)
	return c
}
