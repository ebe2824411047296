package layeredit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// Settings are keys of a layer and of its data source, by their names in the configuration, and "service" for the id of
// the layer's service. An empty value stands for a key that is left out.
type Settings map[string]string

func sourceKeys() []string {
	return []string{"type", "path", "records", "x", "y", "wkt", "delimiter", "encoding", "hiddenRows", "range", "fileColumn"}
}

// layerKeys ends with the id, by which the edits of the others find the layer.
func layerKeys() []string {
	return []string{"title", "access", "license", "attribution", "datasource", "table", "geometryColumn", "geometryType", "srid", "idColumn", "service", "id"}
}

func settingsOf(layer model.Layer, source model.DataSource) Settings {
	o := source.Options
	return Settings{
		"type": source.Type, "path": source.Path, "records": o.Records, "hiddenRows": o.HiddenRows, "range": o.Range,
		"x": o.X, "y": o.Y, "wkt": o.WKT, "delimiter": o.Delimiter, "encoding": o.Encoding, "fileColumn": o.FileColumn,
		"title": layer.Title, "access": Access(layer.Private), "license": layer.Terms.License.Name, "attribution": layer.Terms.Attribution,
		"datasource": layer.DataSource, "table": layer.Table, "geometryColumn": layer.GeometryColumn, "geometryType": layer.GeometryType,
		"srid": SRIDSetting(layer.SRID), "idColumn": layer.IDColumn, "service": layer.Service, "id": layer.ID,
	}
}

// SRIDSetting returns an EPSG code as a value of Settings.
func SRIDSetting(srid int) string {
	if srid == 0 {
		return ""
	}
	return strconv.Itoa(srid)
}

// without returns a copy in which some keys are left out.
func (s Settings) without(keys ...string) Settings {
	rest := maps.Clone(s)
	for _, key := range keys {
		rest[key] = ""
	}
	return rest
}

func (s Settings) has(key string) bool {
	_, found := s[key]
	return found
}

// subject is a layer that is being updated, in one environment.
type subject struct {
	environment string
	layer       model.Layer
	source      model.DataSource
	given       Settings // by flags
	before      Settings
}

// subjectOf returns a layer with the data source that it will have, and the settings that the flags ask for.
func (e *Editor) subjectOf(ctx context.Context, environment string, layer model.Layer, given Settings) (*subject, Settings, error) {
	source, found := e.models[environment].DataSource(cmp.Or(given["datasource"], layer.DataSource))
	if !found {
		return nil, nil, fmt.Errorf("there is no data source %q; add it to %s first", given["datasource"], parser.DataSourcesPath(environment))
	}
	s := &subject{environment: environment, layer: layer, source: source, given: maps.Clone(given), before: settingsOf(layer, source)}
	if i := slices.IndexFunc(sourceKeys(), given.has); i >= 0 && source.Path == "" {
		return nil, nil, fmt.Errorf("%s: the data source %q is no file of the repository", sourceKeys()[i], source.ID)
	}
	if isMissing(source) && !given.has("path") {
		return nil, nil, missingError(layer.ID, source)
	}
	if given.has("path") {
		if err := e.replaceData(ctx, s); err != nil {
			return nil, nil, about(given["path"], err)
		}
	}
	wanted := s.before.without()
	switch {
	case given.has("path") && s.given["type"] != source.Type:
		wanted = wanted.without("records", "x", "y", "wkt", "delimiter", "encoding", "hiddenRows", "range", "table", "geometryColumn", "srid")
	case given["wkt"] != "":
		wanted = wanted.without("x", "y")
	case given["x"] != "" || given["y"] != "":
		wanted = wanted.without("wkt")
	}
	maps.Copy(wanted, s.given)
	return s, wanted, nil
}

// replaceData finds the files of the argument that replaces a layer's data, and their type.
func (e *Editor) replaceData(ctx context.Context, s *subject) (err error) {
	s.given["path"], s.source.Files, err = e.match(ctx, s.given["path"])
	if err == nil && s.given["type"] == "" {
		s.given["type"], err = e.identify(s.source.Files[0])
	}
	return err
}

// inspectWith reads the data with some settings, and without the listed columns.
func (e *Editor) inspectWith(ctx context.Context, s *subject, settings Settings) (model.DataSource, inspection, error) {
	layer := s.layer
	source := s.source
	layer.Properties = nil
	layer.DataSource = source.ID
	layer.Time = nil // its columns may have other names and types now
	layer.Table = settings["table"]
	layer.GeometryColumn = settings["geometryColumn"]
	layer.GeometryType = settings["geometryType"]
	layer.IDColumn = settings["idColumn"]
	layer.SRID, _ = strconv.Atoi(settings["srid"]) // 0 if it is left out
	if source.Path != "" {
		d := &draft{path: settings["path"],
			ID: layer.ID, Title: layer.ID, Service: defaultService, DataSource: source.ID, Type: settings["type"], Table: s.given["table"],
			X: settings["x"], Y: settings["y"], WKT: settings["wkt"], Delimiter: settings["delimiter"], Encoding: settings["encoding"], FileColumn: settings["fileColumn"],
			Records: settings["records"], HiddenRows: settings["hiddenRows"], Range: settings["range"]}
		var err error
		source, err = parseSource(s.environment, d, source.Files)
		if err != nil {
			return source, inspection{}, err
		}
	}
	found, err := e.inspect(ctx, source, layer)
	return source, found, err
}

// redetect returns settings with which the data can be read. If the wanted ones fail, it leaves out as few as possible of
// those that `layer add` detects, because they describe an earlier export. It never changes what a flag says.
func (e *Editor) redetect(ctx context.Context, s *subject, wanted Settings) (model.DataSource, inspection, error) {
	source, found, err := e.inspectWith(ctx, s, wanted)
	if err != nil && !errors.Is(err, dataset.ErrInvalid) {
		return source, found, err
	}
	failure := cmp.Or(err, found.refusalOf(geo.CodeSRID))
	if err == nil && failure != nil && !s.given.has("srid") { // the stated one describes an earlier export
		failure = reader.Ask(failure, reader.TrialSRID())
	}
	groups := slices.DeleteFunc([][]string{{"delimiter"}, {"x", "y", "wkt"}, {"encoding"}, {"srid"}}, func(keys []string) bool {
		isSet := slices.ContainsFunc(keys, func(key string) bool { return wanted[key] != "" })
		return !isSet || slices.ContainsFunc(keys, s.given.has) || s.source.Path == ""
	})
	for _, subset := range subsets(len(groups)) {
		if failure == nil {
			break
		}
		settings := wanted
		for i, keys := range groups {
			if subset&(1<<i) != 0 {
				settings = settings.without(keys...)
			}
		}
		source, found, err = e.inspectWith(ctx, s, settings)
		if err == nil && found.refusalOf(geo.CodeSRID) == nil {
			failure = nil
		}
		// If the stated columns are gone, what the file leaves open without them is the better refusal.
		lacksColumns := errors.Is(failure, reader.ErrNoGeometry) && reader.TrialOf(failure) == nil
		if lacksColumns && reader.TrialOf(err) != nil && settings["encoding"] == wanted["encoding"] {
			failure = err
		}
	}
	return source, found, failure
}

// subsets returns the subsets of n things as bit masks, the small ones first, and without the empty one.
func subsets(n int) (masks []uint) {
	for mask := uint(1); mask < 1<<n; mask++ {
		masks = append(masks, mask)
	}
	slices.SortStableFunc(masks, func(a, b uint) int { return bits.OnesCount(a) - bits.OnesCount(b) })
	return masks
}

// settle returns the layer and the data source as they have to be, and their settings.
func (e *Editor) settle(ctx context.Context, s *subject, wanted Settings) (model.DataSource, inspection, Settings, error) {
	source, found, err := e.redetect(ctx, s, wanted)
	if err != nil {
		return source, found, nil, err
	}
	settings := wanted.without()
	read := settingsOf(found.Layer, source)
	for _, key := range append(sourceKeys(), "datasource", "table", "geometryColumn", "srid") {
		settings[key] = read[key]
	}
	// What the layer left to detection stays so, and what it stated is stated again.
	restated := s.given.has("path") && s.before["srid"] != ""
	if wanted["srid"] == "" && !restated {
		settings["srid"] = ""
	}
	if wanted["table"] == "" {
		settings["table"] = ""
	}
	for key, detected := range found.options {
		stated := wanted[key] != "" || (slices.Contains([]string{"x", "y", "wkt"}, key) && wanted["x"]+wanted["wkt"] != "")
		if stated && !s.given.has(key) {
			settings[key] = detected
		}
	}
	if found.refusalOf(geo.CodeGeometry) != nil && source.Path != "" {
		settings["geometryType"] = found.geometryType
	}
	if found.refusalOf(geo.CodeID) != nil && source.Path != "" && !s.given.has("idColumn") {
		settings["idColumn"] = ""
	}
	source, found, err = e.inspectWith(ctx, s, settings)
	return source, found, settings, cmp.Or(err, found.refusal())
}

// change is a new value of one of the Settings.
type change struct{ key, from, to string }

func (c change) String() string {
	switch {
	case c.to == "":
		return c.key + " is left out"
	case c.from == "":
		return c.key + " is set to " + scalarOf(c.key, c.to)
	}
	return fmt.Sprintf("%s changes from %s to %s", c.key, scalarOf(c.key, c.from), scalarOf(c.key, c.to))
}

// changesOf returns the differences in the order in which they can be written.
func changesOf(before, after Settings) (changes []change) {
	for _, key := range slices.Concat(sourceKeys(), layerKeys()) {
		if before[key] != after[key] {
			changes = append(changes, change{key, before[key], after[key]})
		}
	}
	return changes
}

// scalarOf writes the value of a setting in YAML.
func scalarOf(key, value string) string {
	if key == "srid" {
		return value
	}
	return scalar(value)
}
