package stories

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// town is what a commit of an exposure story has: data, and layers that show parts of it to the public or to services.
type town struct {
	Datasets map[string]*dataset
	// Layers are common to both environments. Overrides replace some of them in production.
	Layers, Overrides map[string]*exposedLayer
	// Threshold is the risk from which production needs an approval.
	Threshold string
	Gate      bool
}

// The kinds of datasets.
const (
	inFile     = "file"     // one file of the repository
	inPattern  = "pattern"  // the files of a folder, which a pattern matches
	inFolder   = "folder"   // one file in the folder of the pattern
	onNodes    = "node"     // a file in the data directory
	inDatabase = "database" // a table of PostGIS
)

// trails is the only dataset of the kind inPattern.
const trails = "trails"

type dataset struct {
	Kind string
	Rows []record
	// Respelled means that the export writes the status Secret instead of secret.
	Respelled bool
}

// record is one row. Its serial number is unique in the story, and decides its position.
type record struct {
	Serial, Edits, File int
	Status, Zone        string
}

// markedColumns are the columns whose values are markers. The cells of the others are known by their row's position.
func markedColumns() []string { return []string{"code", "name", "phone"} }

func allColumns() []string { return append(markedColumns(), "status", "zone") }

type exposedLayer struct {
	Dataset, Service, Filter, IDColumn string
	// Columns is nil if all are published.
	Columns []string
	Private bool
	// Spelling chooses among the ways to name the dataset. The other fields change nothing for readers.
	Spelling, Title, SourceName, Spaces int
	Keywords, StatesSRID                bool
}

// filters has each filter with the rows that it selects.
func filters() map[string]func(status, zone string) bool {
	return map[string]func(status, zone string) bool{
		"":                                   func(_, _ string) bool { return true },
		"status = 'open'":                    func(status, _ string) bool { return status == "open" },
		"status <> 'secret'":                 func(status, _ string) bool { return status != "secret" },
		"zone = 'north'":                     func(_, zone string) bool { return zone == "north" },
		"status = 'open' AND zone = 'north'": func(status, zone string) bool { return status == "open" && zone == "north" },
		"status = 'open' OR zone = 'north'":  func(status, zone string) bool { return status == "open" || zone == "north" },
	}
}

func (t town) clone() (copied town) {
	if err := json.Unmarshal([]byte(encode(t)), &copied); err != nil {
		panic(err)
	}
	return copied
}

// inProduction returns the layers that production has.
func (t town) inProduction() map[string]*exposedLayer {
	layers := maps.Clone(t.Layers)
	maps.Copy(layers, t.Overrides)
	return layers
}

// datasetsOf returns the datasets that a layer reads. The pattern also matches the other files in its folder.
func (t town) datasetsOf(l *exposedLayer) []string {
	names := []string{l.Dataset}
	for name, d := range t.Datasets {
		if l.Dataset == trails && d.Kind == inFolder {
			names = append(names, name)
		}
	}
	return names
}

func (d *dataset) values(r record) map[string]string {
	values := map[string]string{"status": r.Status, "zone": r.Zone}
	if d.Respelled && r.Status == "secret" {
		values["status"] = "Secret"
	}
	for _, column := range markedColumns() {
		values[column] = fmt.Sprintf("marker-%d-%s-0", r.Serial, column)
	}
	values["name"] = fmt.Sprintf("marker-%d-name-%d", r.Serial, r.Edits)
	return values
}

// longitude returns the position of a row, and serialAt the row at a position.
func longitude(serial int) float64   { return 10 + float64(serial)/4096 }
func serialAt(longitude float64) int { return int((longitude-10)*4096 + 0.5) }

// geoJSON returns one file of a dataset.
func (d *dataset) geoJSON(file int) string {
	var features []object
	for _, r := range d.Rows {
		if r.File == file {
			point := object{"type": "Point", "coordinates": []float64{longitude(r.Serial), 50}}
			features = append(features, object{"type": "Feature", "id": r.Serial, "properties": d.values(r), "geometry": point})
		}
	}
	return encode(object{"type": "FeatureCollection", "features": features})
}

// source returns the data source of a layer in its spelling, and adds to the layer what that kind of source needs.
func (x *exposureStory) source(t town, l *exposedLayer, definition object) object {
	spelled := func(ways ...string) string { return ways[l.Spelling%len(ways)] }
	switch t.Datasets[l.Dataset].Kind {
	case inPattern:
		return object{"type": "GeoJSON", "path": spelled("/trails/**/*.geojson", "/./trails/**/*.geojson")}
	case inFolder:
		return object{"type": "GeoJSON", "path": "/trails/internal/" + l.Dataset + ".geojson"}
	case onNodes:
		definition["geometryType"] = "Point"
		definition["srid"] = 4326
		return object{"type": "GeoJSON", "connectionString": spelled("", "./", "File=", "Data Source=") + l.Dataset + ".geojson"}
	case inDatabase:
		definition["geometryType"] = "Point"
		definition["srid"] = 4326
		definition["geometryColumn"] = "geom"
		definition["table"] = fmt.Sprintf(spelled("gis.%s", "%s", `"gis"."%s"`), l.Dataset)
		return object{"type": "PostgreSQL", "connectionString": x.connection + spelled("", ";Search Path=gis", ";Timeout=20")}
	}
	return object{"type": "GeoJSON", "path": spelled("data/", "/environments/common/data/", "./data/") + l.Dataset + ".geojson"}
}

// define returns a layer and its data source as the configuration has them.
func (x *exposureStory) define(t town, id, sourceID string, l *exposedLayer) (definition, source object) {
	definition = object{"id": id, "title": fmt.Sprint("Title ", l.Title), "datasource": fmt.Sprint(sourceID, "-", l.SourceName)}
	if l.Columns != nil {
		var properties []object
		for _, name := range l.Columns {
			properties = append(properties, object{"name": name, "type": "string"})
		}
		if t.Datasets[l.Dataset].Kind == inDatabase {
			properties = append(properties, object{"name": "key", "type": "integer"})
		}
		if l.IDColumn != "" && !slices.Contains(l.Columns, l.IDColumn) { // an id that is not listed is refused
			properties = append(properties, object{"name": l.IDColumn, "type": "string"})
		}
		definition["properties"] = properties
	}
	for key, value := range map[string]string{"idColumn": l.IDColumn, "filter": strings.ReplaceAll(l.Filter, " ", strings.Repeat(" ", 1+l.Spaces))} {
		if value != "" {
			definition[key] = value
		}
	}
	if l.Private {
		definition["access"] = "private"
	}
	if l.Keywords {
		definition["keywords"] = []string{"town"}
	}
	if l.StatesSRID {
		definition["srid"] = 4326
	}
	source = x.source(t, l, definition)
	source["id"] = definition["datasource"]
	return definition, source
}

// write makes the working tree that of a town. careless leaves out the keys that an override has to restate.
func (x *exposureStory) write(t town, careless bool) {
	for _, folder := range []string{"environments", trails} {
		if err := os.RemoveAll(filepath.Join(x.Repo.Dir, folder)); err != nil {
			x.t.Fatal(err)
		}
	}
	x.writeData(t)
	file := func(l *exposedLayer, definition, source object) string {
		return encode(object{"datasources": []object{source}, "services": []object{{"id": l.Service, "layers": []object{definition}}}})
	}
	for id, l := range t.Layers {
		definition, source := x.define(t, id, id, l)
		x.Repo.Write("environments/common/layers/"+id+".json", file(l, definition, source))
	}
	for id, l := range t.Overrides {
		definition, source := x.define(t, id, "own-"+id, l)
		if !careless {
			definition["access"] = cmp.Or(definition["access"], any("public"))
			definition["filter"] = cmp.Or(definition["filter"], any("TRUE"))
		}
		x.Repo.Write("environments/production/layers/own-"+id+".json", file(l, definition, source))
	}
	var all []object
	for _, id := range services() {
		all = append(all, object{"id": id, "title": id})
	}
	for _, name := range x.Environments {
		x.Repo.Write("environments/"+name+"/metadata.json", encode(object{"include": []string{"layers/*.json"}, "services": all}))
	}
	x.Repo.Write("environments/staging/appsettings.json", `{"Ogc": {"Access": "private"}}`)
	rules := object{"requiresApproval": false, "minimumRiskLevelForApproval": t.Threshold, "afterRollback": "auto"}
	if t.Gate {
		rules["after"] = object{"environment": staging, "healthyFor": x.healthyFor}
	}
	x.Repo.Write(".gitops/deployment-policy.yaml", encode(object{"environments": object{production: rules}}))
}

func (x *exposureStory) writeData(t town) {
	for name, d := range t.Datasets {
		switch d.Kind {
		case inFile:
			x.Repo.Write("environments/common/data/"+name+".geojson", d.geoJSON(0))
		case inFolder:
			x.Repo.Write("trails/internal/"+name+".geojson", d.geoJSON(0))
		case inPattern:
			for file := range slices.MaxFunc(d.Rows, func(a, b record) int { return a.File - b.File }).File + 1 {
				x.Repo.Write(fmt.Sprintf("trails/%d.geojson", file), d.geoJSON(file))
			}
		}
	}
}
