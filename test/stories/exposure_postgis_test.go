//go:build system

package stories

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// The same holds for tables of PostGIS, which layers name in several ways and through several connections.
func TestNoEditPublishesUnnoticedOnPostGIS(t *testing.T) {
	server := postgres.ForTest(t)
	playExposureStories(t, func(x *exposureStory, first town) {
		database := "story_" + x.t.Name()[strings.LastIndex(x.t.Name(), "/")+1:]
		sql := "CREATE SCHEMA gis;"
		for _, name := range []string{"people", "parcels"} {
			d := x.newDataset(name, inDatabase)
			sql += "CREATE TABLE gis." + name + " (key int PRIMARY KEY, code text UNIQUE NOT NULL, name text, phone text UNIQUE NOT NULL, status text, zone text, geom geometry(Point, 4326));"
			for _, r := range d.Rows {
				v := d.values(r)
				sql += fmt.Sprintf("INSERT INTO gis.%s VALUES (%d, '%s', '%s', '%s', '%s', '%s', 'SRID=4326;POINT(%v 50)');",
					name, r.Serial, v["code"], v["name"], v["phone"], v["status"], v["zone"], longitude(r.Serial))
			}
			first.Datasets[name] = d
			first.Layers[name] = &exposedLayer{Dataset: name, Service: "city", Columns: []string{"name", "status"}, Filter: "status = 'open'"}
		}
		first.Layers["people-all"] = &exposedLayer{Dataset: "people", Service: "police", Private: true, Spelling: 1}
		for _, step := range [][2]string{{"postgres", "CREATE DATABASE " + database + " TEMPLATE " + postgres.Template}, {database, sql}} {
			if err := server.Run(x.t.Context(), step[0], step[1]); err != nil {
				x.t.Fatal(err)
			}
		}
		x.connection = server.Net(postgres.Admin, postgres.AdminPassword, database)
	})
}
