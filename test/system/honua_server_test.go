//go:build system

package system

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// movedMetadata is a metadata.json of a Honua.Server, with everything in one file.
const movedMetadata = `{
    "server":  { "allowedHosts":  [ "*" ] },
    "catalog":  { "id":  "town", "title":  "Town", "version":  "2025.09", "keywords":  [ "ogc" ] },
    "folders":  [ { "id":  "transport", "title":  "Transport", "order":  10 } ],
    "dataSources":  [ { "id":  "primary", "provider":  "postgis", "connectionString":  "${DB_CONNECTION_STRING}" } ],
    "services":  [
        {
            "id":  "streets", "title":  "Streets", "folderId":  "transport", "serviceType":  "feature", "dataSourceId":  "primary", "enabled":  true,
            "ogc":  { "collectionsEnabled":  true, "itemLimit":  1000, "defaultCrs":  "http://www.opengis.net/def/crs/OGC/1.3/CRS84" }
        }
    ],
    "layers":  [
        {
            "id":  "streets-open", "serviceId":  "streets", "title":  "Open streets", "geometryType":  "Polyline",
            "idField":  "street_id", "displayField":  "name", "geometryField":  "geom", "crs":  [ "EPSG:4326" ],
            "extent":  { "bbox":  [ [ 6.0, 50.0, 8.0, 52.0 ] ], "crs":  "http://www.opengis.net/def/crs/OGC/1.3/CRS84" },
            "query":  { "maxRecordCount":  1000, "supportedParameters":  [ "bbox", "limit" ], "autoFilter":  { "cql":  "status = 'open'" } },
            "storage":  { "table":  "streets_all", "geometryColumn":  "geom", "primaryKey":  "street_id", "srid":  4326 },
            "fields":  [
                { "name":  "street_id", "type":  "int64", "storageType":  "integer", "nullable":  false, "editable":  false },
                { "name":  "status", "type":  "string", "storageType":  "text", "nullable":  true, "maxLength":  255 },
                { "name":  "geom", "type":  "geometry", "storageType":  "geometry", "nullable":  true }
            ]
        }
    ]
}
`

// The file of a Honua.Server is committed as PowerShell wrote it, with a byte order mark and the line ends of
// Windows. Every node serves it from the same tables.
func TestMovedMetadataIsDeployed(t *testing.T) {
	server := postgres.ForTest(t)
	if err := server.Run(t.Context(), "postgres", `CREATE EXTENSION postgis;
CREATE TABLE public.streets_all (street_id integer PRIMARY KEY, status text, owner text, geom geometry(MultiLineString, 4326));
INSERT INTO public.streets_all SELECT i, CASE i % 2 WHEN 0 THEN 'open' ELSE 'planned' END, 'a secret', 'SRID=4326;MULTILINESTRING((7 51, 7.1 51.1))' FROM generate_series(1, 10) i;
CREATE ROLE honua LOGIN PASSWORD '`+readerPassword+`'; GRANT SELECT ON public.streets_all TO honua;`); err != nil {
		t.Fatal(err)
	}
	t.Setenv("DB_CONNECTION_STRING", server.Net("honua", readerPassword, "postgres"))
	c := harness.Start(t, harness.Options{Idle: true})
	c.Repo.Git("rm", "-q", "environments/development/datasources.json")
	c.Repo.Write("environments/development/metadata.json", "\ufeff"+strings.ReplaceAll(movedMetadata, "\n", "\r\n"))
	commit := c.Repo.Commit("Move over")
	for _, node := range c.Nodes {
		node.Start()
	}
	c.AwaitServed("development", commit)
	for _, node := range c.Nodes {
		r, err := node.Get(t.Context(), "/ogc/collections/streets::streets-open/items?limit=100")
		if err != nil {
			t.Fatal(err)
		}
		var page struct {
			Features []struct {
				ID         int
				Geometry   struct{ Type string }
				Properties map[string]any
			}
		}
		if err := r.Decode(&page); err != nil || len(page.Features) != 5 {
			t.Fatalf("%s: status %d, %v: %s", node.ID, r.Code, err, r.Body)
		}
		first := page.Features[0]
		if got := fmt.Sprintf("%d %s %v", first.ID, first.Geometry.Type, first.Properties); got != "2 MultiLineString map[status:open street_id:2]" {
			t.Errorf("%s: the first feature is %s", node.ID, got)
		}
		for id, status := range map[string]int{"2": http.StatusOK, "3": http.StatusNotFound} {
			r, err = node.Get(t.Context(), "/ogc/collections/streets-open/items/"+id)
			if err != nil || r.Code != status {
				t.Errorf("%s: feature %s: status %d, %v", node.ID, id, r.Code, err)
			}
		}
	}
}
