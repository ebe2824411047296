//go:build system && slow

package defaults

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestI40HasARowForEachFormat(t *testing.T) {
	for format := range fileformat.All() {
		has := func(p place) bool {
			return slices.ContainsFunc(sources(), func(s source) bool { return s.kind == format.Name && s.place == p })
		}
		if !has(inRepository) || has(onNode) != format.InDataDirectory {
			t.Errorf("sources lacks a row for %s", format.Name)
		}
	}
}

func TestI40NoChangeShowsWhatWasHidden(t *testing.T) {
	t.Parallel()
	p := newProduct(t, harness.Binary(t))
	for _, c := range changes() {
		p.openAndHide()
		p.check(c)
	}
}

func TestI40NoChangeShowsWhatTheLastReleaseHid(t *testing.T) {
	t.Parallel()
	p := newProduct(t, released.Binary(t, released.Newest))
	p.openAndHide()
	p.check(change{"the upgrade", func(p *product) {
		p.stop()
		p.use(harness.Binary(t))
		p.start()
		p.run("honua cluster finish-upgrade")
	}})
	for _, c := range changes() {
		if c.name == "two rollbacks" || c.name == "a restore" {
			p.check(c)
		}
	}
}

// product is a site with one layer for each source and each hiding.
type product struct {
	*site

	// commits counts them, and edition is part of the rows of the repository's files.
	commits, edition int
	swapsCaptures    bool
	// openDeployment is the first of two that show the secret.
	openDeployment string
}

func newProduct(t *testing.T, binary string) *product {
	p := &product{site: newSite(t, binary)}
	p.sql("CREATE EXTENSION IF NOT EXISTS postgis; CREATE ROLE gis LOGIN PASSWORD 'gis'; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO gis")
	var statements []string
	for _, c := range cells() {
		switch c.place {
		case liveTable, capturedRows:
			statements = append(statements, fmt.Sprintf(`CREATE TABLE %[1]s (id serial PRIMARY KEY, name text, kind text, note text, geom geometry(Point, 4326));
				INSERT INTO %[1]s VALUES (1, 'Spring', 'open', '-', 'POINT(8 50)'), (2, 'Well', 'closed', '%[2]s', 'POINT(8.1 50.1)')`, c.id(), secret))
		case onNode:
			p.export(c, "../files", true)
		case inRepository:
		}
	}
	p.sql(strings.Join(statements, ";"))
	p.copyNodeFiles()
	return p
}

func (p *product) copyNodeFiles() {
	p.run(fmt.Sprintf(`data=$(jq -r .Registry.DataDirectory ../host%d/etc/honua/appsettings.Production.json)
		mkdir -p "$data" && cp ../files/* "$data"`, p.installs))
}

// export writes the file of a layer. It keeps each variant, because GDAL starts slowly and puts the time into some files.
func (p *product) export(c cell, folder string, withSecret bool) {
	// Each layer has a position of its own, or all Shapefiles would have the same .shp, and count as the same data.
	position := slices.Index(cells(), c) + 10
	rows := fmt.Sprintf("name,kind,lon,lat,note\nSpring,open,8.01,50.01,-\n%s %d,closed,8.%d1,50.1,%s\n", c.id(), p.edition, position, secret)
	variant := fmt.Sprintf("../exports/%s-%d-%t", c.id(), p.edition, withSecret)
	columns := "name,kind,note"
	if !withSecret {
		columns = "name,kind"
	}
	if c.kind == fileformat.Excel {
		columns += ",lon,lat"
	}
	file := fmt.Sprintf("%s/%s.%s", variant, c.id(), c.extension)
	const coordinates = "-a_srs EPSG:4326 -oo X_POSSIBLE_NAMES=lon -oo Y_POSSIBLE_NAMES=lat"
	convert := fmt.Sprintf("ogr2ogr -f %s %s ../rows.csv -nln %s -select %s %s", c.driver, file, c.table(), columns, coordinates)
	if c.kind == fileformat.JSON {
		convert = fmt.Sprintf(`jq -Rn '[inputs | split(",") | {name: .[0], kind: .[1], note: .[4], lon: .[2], lat: .[3]}] | .[1:] |
			map((.lon, .lat) |= tonumber | {%s, lon, lat})' ../rows.csv > %s`, columns, file)
	}
	p.write("../rows.csv", rows)
	p.run(fmt.Sprintf("mkdir -p %[1]s; if mkdir -p ../exports && mkdir %[2]s 2>/dev/null; then %[3]s; fi && cp %[2]s/* %[1]s", folder, variant, convert))
}

// definition returns the data source and the layer of a cell, as YAML.
func (p *product) definition(c cell, isHidden bool) string {
	location := fmt.Sprintf("path: /data/%s.%s", c.id(), c.extension)
	keys := c.open
	if isHidden {
		keys = c.hidden
	}
	switch c.place {
	case onNode:
		location = fmt.Sprintf("connectionString: 'Data Source=%s.%s'", c.id(), c.extension)
	case liveTable, capturedRows:
		location = fmt.Sprintf("connectionString: '%s;Maximum Pool Size=2'", p.database.Net("gis", "gis", "postgres"))
		keys += " table: public." + c.id() + ","
		if (c.place == capturedRows) != p.swapsCaptures {
			location += ", capture: {}"
		}
	case inRepository:
	}
	return fmt.Sprintf(`datasources:
  - { id: %[1]s, type: %[2]s, %[3]s }
services:
  - id: %[1]s
    title: Service
    layers:
      - { id: %[1]s, title: Commit %[4]d, datasource: %[1]s, %[5]s %[6]s geometryType: Point, srid: 4326 }
`, c.id(), c.kind, location, p.commits, strings.Replace(c.keys, "TABLE", c.table(), 1), keys)
}

func (p *product) publishLayers(isHidden bool) {
	p.commits++
	for _, c := range cells() {
		name := "environments/common/layers/" + c.id() + ".yaml"
		if isHidden && c.removesLayer {
			p.run("rm -f " + name)
			continue
		}
		p.write(name, p.definition(c, isHidden))
		if c.place == inRepository {
			p.export(c, "data", !isHidden || !c.dropsColumn)
		}
	}
	p.publish()
}

// openAndHide deploys two versions that show the secret in every layer, and then one that hides it.
func (p *product) openAndHide() {
	p.publishLayers(false)
	p.openDeployment = strings.TrimSpace(p.run("honua environment show production -o json | jq -r .activeDeploymentId"))
	p.publishLayers(false)
	for _, c := range cells() {
		p.awaitText(c, secret) // or a layer that shows nothing would pass for safe
	}
	p.run("honua cluster snapshot save ../open.snap")
	p.publishLayers(true)
}

func (p *product) items(ctx context.Context, root string, c cell) string {
	response, _ := harness.Get(ctx, "http://"+p.httpAddress()+root+"/ogc/collections/"+c.id()+"/items") // the node may be down
	return string(response.Body)
}

func (p *product) awaitText(c cell, text string) {
	p.t.Helper()
	harness.Eventually(p.t, harness.DeployWithin, func() error {
		if err := containsAll(p.items(p.t.Context(), "", c), []string{text}); err != nil {
			return fmt.Errorf("%s: %w", c.id(), err)
		}
		return nil
	})
}

// check runs a change while a stranger reads every layer. Afterwards the layers that lost only a column are served.
func (p *product) check(c change) {
	p.t.Log(c.name)
	leaks := map[string]bool{}
	search := func() {
		for _, layer := range cells() {
			for _, root := range []string{"", "/environments/staging"} {
				if strings.Contains(p.items(p.t.Context(), root, layer), secret) {
					leaks[root+"/"+layer.id()] = true
				}
			}
		}
	}
	ctx, stop := context.WithCancel(p.t.Context())
	var reader sync.WaitGroup
	defer wait.Done(p.t, reader.Wait)
	defer stop()
	reader.Go(func() {
		for harness.Pause(ctx, 100*time.Millisecond) {
			search()
		}
	})
	c.run(p)
	for _, layer := range cells() {
		if layer.staysPublic {
			p.awaitText(layer, "Spring")
		}
	}
	stop()
	wait.Done(p.t, reader.Wait)
	search()
	for layer := range leaks {
		p.t.Errorf("after %s, a stranger finds the secret in %s", c.name, layer)
	}
}
