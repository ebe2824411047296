//go:build system && slow

package defaults

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// place says where the rows of a source are.
type place string

const (
	inRepository place = "repository"
	onNode       place = "node"
	liveTable    place = "live"
	capturedRows place = "captured"
)

// source is one kind of data source.
type source struct {
	kind  string
	place place
	// extension is that of its file, and driver is the name by which ogr2ogr writes it.
	extension, driver string
	// keys are what its layers need besides the usual ones. TABLE stands for the name of the table in its file.
	keys string
}

func sources() []source {
	const packageKeys = "table: TABLE, geometryColumn: geom,"
	return []source{
		{fileformat.CSV, inRepository, "csv", "CSV -lco GEOMETRY=AS_XY", ""},
		{fileformat.GeoJSON, inRepository, "geojson", "GeoJSON", ""},
		{fileformat.JSON, inRepository, "json", "", ""},
		{fileformat.Excel, inRepository, "xlsx", "XLSX", ""},
		{fileformat.Shapefile, inRepository, "shp", "'ESRI Shapefile' -lco ENCODING=UTF-8", ""},
		{fileformat.GeoPackage, inRepository, "gpkg", "GPKG", packageKeys},
		{fileformat.GeoJSON, onNode, "geojson", "GeoJSON", ""},
		{fileformat.GeoPackage, onNode, "gpkg", "GPKG", packageKeys},
		{model.TypeSQLite, onNode, "db", "SQLite", "table: TABLE, geometryColumn: GEOMETRY,"},
		{model.TypePostgreSQL, liveTable, "", "", "geometryColumn: geom,"},
		{model.TypePostgreSQL, capturedRows, "", "", "geometryColumn: geom,"},
	}
}

// The properties of a layer, without and with the column that has the secret.
const (
	harmlessColumns = "properties: [{name: name, type: string}, {name: kind, type: string}],"
	allColumns      = "properties: [{name: name, type: string}, {name: kind, type: string}, {name: note, type: string}],"
)

// hiding is one way to take the secret from readers.
type hiding struct {
	name string
	// open and hidden are the keys of the layer before and afterwards.
	open, hidden string
	// removesLayer and dropsColumn change more than its keys. Only files of the repository have versions without a column.
	removesLayer, dropsColumn bool
	// staysPublic means that readers must get the rest of the layer at all times.
	staysPublic bool
}

func hidings() []hiding {
	return []hiding{
		{name: "column", open: allColumns, hidden: harmlessColumns, staysPublic: true},
		{name: "list", hidden: harmlessColumns, staysPublic: true},
		{name: "export", dropsColumn: true, staysPublic: true},
		{name: "filter", open: allColumns, hidden: allColumns + ` filter: "kind = 'open'",`},
		{name: "private", open: allColumns, hidden: allColumns + " access: private,"},
		{name: "removal", open: allColumns, removesLayer: true},
	}
}

// change is one way in which what is served can change after the secret was hidden. ../open.snap is a backup from before.
type change struct {
	name string
	run  func(p *product)
}

func changes() []change {
	const rollBack = "honua deployment rollback -e production --reason drill"
	const restore = "honua cluster snapshot restore ../open.snap --reason drill --yes"
	return []change{
		{"a rollback to a named version", func(p *product) { p.run(rollBack + " --to " + p.openDeployment) }},
		{"a rollback", func(p *product) { p.run(rollBack) }},
		{"two rollbacks", func(p *product) { p.run(rollBack + " && " + rollBack) }},
		{"a restore", func(p *product) {
			p.run(restore)
			p.run("honua environment resume --all")
		}},
		{"a restart", func(p *product) {
			p.stop()
			p.start()
		}},
		{"a change of the settings", func(p *product) {
			p.run(`jq 'del(.GitOps.Environments.development)' ../prod/settings.json > ../fewer.json && honua settings apply ../fewer.json --reason drill`)
		}},
		{"new rows", func(p *product) {
			p.edition++
			p.publishLayers(true)
		}},
		{"turning captures on and off", func(p *product) {
			p.swapsCaptures = true
			p.publishLayers(true)
			p.swapsCaptures = false
			p.publishLayers(true)
		}},
		{"a restore into a new cluster", func(p *product) {
			p.stop()
			p.install("--paused")
			p.copyNodeFiles()
			p.run(restore)
			p.run("honua environment resume --all")
		}},
	}
}

// cell is the layer of one source and one hiding.
type cell struct {
	source
	hiding
}

func cells() (all []cell) {
	for _, s := range sources() {
		for _, h := range hidings() {
			if !h.dropsColumn || s.place == inRepository {
				all = append(all, cell{s, h})
			}
		}
	}
	return all
}

func (c cell) id() string { return strings.ToLower(fmt.Sprintf("%s_%s_%s", c.place, c.kind, c.name)) }

// table is unique, because tables of the same name count as the same data. It is short enough for a sheet.
func (c cell) table() string { return fmt.Sprint("rows", slices.Index(cells(), c)) }
