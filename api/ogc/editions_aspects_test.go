package ogc

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// effect is what the test expects to happen to a layer's edition id and to its features when one configuration field changes.
type effect int

const (
	// keepsEdition is for fields that cannot affect features. The edition id must stay the same, so that pinned links
	// keep working.
	keepsEdition effect = iota
	// changesFeatures is for fields that affect features. The change must alter the features served from at least one of
	// the test files. Otherwise the test fails, because it could not tell whether the edition id depends on the field.
	changesFeatures
	// eitherWay is for fields that can affect features, but need not do so for the files in this test.
	eitherWay
)

// fieldChange changes one field of a layer or its data source.
type fieldChange struct {
	effect effect
	apply  func(l *model.Layer, s *model.DataSource)
}

// fieldChanges returns a change for every field of a layer and its data source, keyed by the field's path.
func fieldChanges(b *bench) map[string]fieldChange {
	type layer = model.Layer
	type source = model.DataSource
	extra := map[string]json.RawMessage{"alias": []byte(`"Other"`)}
	at := model.Position{File: "other.json", Line: 7}
	replaceFile := func(s *source, path, content string) {
		other := b.commit(s.Type, path, content)
		s.Data = other.Data
		s.Files = other.Files
	}
	edited := func(s *source) string { return strings.ReplaceAll(aspectFiles[s.Type], "Aalst", "Alost") }
	return map[string]fieldChange{
		"Layer.ID":          {keepsEdition, func(l *layer, _ *source) { l.ID = "other" }},
		"Layer.Title":       {keepsEdition, func(l *layer, _ *source) { l.Title = "Other" }},
		"Layer.Description": {keepsEdition, func(l *layer, _ *source) { l.Description = "Other" }},
		"Layer.Terms":       {keepsEdition, func(l *layer, _ *source) { l.Terms.Attribution = "Other" }},
		"Layer.DataSource": {keepsEdition, func(l *layer, s *source) {
			l.DataSource = "other"
			s.ID = "other"
		}},
		"Layer.Table":          {eitherWay, func(l *layer, _ *source) { l.Table = "other" }},
		"Layer.GeometryColumn": {eitherWay, func(l *layer, _ *source) { l.GeometryColumn = "shape" }},
		"Layer.GeometryType":   {changesFeatures, func(l *layer, _ *source) { l.GeometryType = "MultiPoint" }},
		"Layer.SRID":           {changesFeatures, func(l *layer, _ *source) { l.SRID = 3857 }},
		"Layer.IDColumn":       {changesFeatures, func(l *layer, _ *source) { l.IDColumn = "name" }},
		"Layer.Filter":         {changesFeatures, func(l *layer, _ *source) { l.Filter = "size > 1" }},
		"Layer.BBox":           {keepsEdition, func(l *layer, _ *source) { l.BBox = []float64{0, 0, 1, 1} }},
		"Layer.Extra":          {keepsEdition, func(l *layer, _ *source) { l.Extra = extra }},
		"Layer.Checks":         {keepsEdition, func(l *layer, _ *source) { l.Checks = []model.Check{{Every: "size > 0"}} }},
		"Layer.Service":        {keepsEdition, func(l *layer, _ *source) { l.Service = "other" }},
		"Layer.Pos":            {keepsEdition, func(l *layer, _ *source) { l.Pos = at }},
		"Layer.Withheld":       {eitherWay, func(l *layer, _ *source) { l.Withheld = []string{"size"} }},
		"Layer.RowSecurity":    {eitherWay, func(l *layer, _ *source) { l.RowSecurity = model.RowSecurityNone }},
		"Layer.Secured":        {keepsEdition, func(l *layer, _ *source) { l.Secured = true }},
		"Layer.FixedColumns":   {keepsEdition, func(l *layer, _ *source) { l.FixedColumns = []string{"name"} }},
		"Layer.Field":          {keepsEdition, func(l *layer, _ *source) { l.Field = "layers[9]" }},
		"Layer.Private":        {keepsEdition, func(l *layer, _ *source) { l.Private = true }},
		"Layer.AccessFile":     {keepsEdition, func(l *layer, _ *source) { l.AccessFile = "other.json" }},
		"Layer.BarePhones":     {keepsEdition, func(l *layer, _ *source) { l.BarePhones = true }},
		"Layer.SignDialect":    {keepsEdition, func(l *layer, _ *source) { l.SignDialect = model.NewestDialect }},
		"Layer.RefinedSigns":   {keepsEdition, func(l *layer, _ *source) { l.RefinedSigns = true }},
		"Layer.MinZoom":        {keepsEdition, func(l *layer, _ *source) { l.MinZoom = 3 }},
		"Layer.MaxZoom":        {keepsEdition, func(l *layer, _ *source) { l.MaxZoom = new(9) }},
		"Layer.ChangeLimits":   {keepsEdition, func(l *layer, _ *source) { l.ChangeLimits = &changelimit.Limits{} }},
		"Layer.ImpliedLimits":  {keepsEdition, func(l *layer, _ *source) { l.ImpliedLimits = true }},
		"Layer.RetainedLimits": {keepsEdition, func(l *layer, _ *source) { l.RetainedLimits = make(changelimit.Set, 1) }},
		"Layer.Info":           {keepsEdition, func(l *layer, _ *source) { l.Info.Contact = &datasetinfo.Contact{Name: "Other"} }},
		"Layer.Time":           {changesFeatures, func(l *layer, _ *source) { l.Time = &datasetinfo.Time{Start: "closed", End: "closed"} }},
		"Layer.CRS":            {keepsEdition, func(l *layer, _ *source) { l.CRS = []int{25832} }},
		"Layer.ExplicitTimes":  {eitherWay, func(l *layer, _ *source) { l.ExplicitTimes = true }},
		"Layer.OnlyMulti":      {changesFeatures, func(l *layer, _ *source) { l.OnlyMulti = true }},
		"Layer.VisibleIDs":     {eitherWay, func(l *layer, _ *source) { l.VisibleIDs = true }},

		"Layer.Properties":             {changesFeatures, func(l *layer, _ *source) { l.Properties = l.Properties[1:] }},
		"Layer.Properties, reordered":  {changesFeatures, func(l *layer, _ *source) { slices.Reverse(l.Properties) }},
		"Layer.Properties.Name":        {changesFeatures, func(l *layer, _ *source) { l.Properties[0].Name = "east" }},
		"Layer.Properties.Type":        {changesFeatures, func(l *layer, _ *source) { l.Properties[1].Type = "string" }},
		"Layer.Properties.Epoch":       {changesFeatures, func(l *layer, _ *source) { l.Properties[5].Epoch = model.EpochSeconds }},
		"Layer.Properties.Format":      {eitherWay, func(l *layer, _ *source) { l.Properties[5].Format = "DD/MM/YYYY" }},
		"Layer.Properties.TimeZone":    {eitherWay, func(l *layer, _ *source) { l.Properties[5].TimeZone = "Asia/Tokyo" }},
		"Layer.Properties.Extra":       {keepsEdition, func(l *layer, _ *source) { l.Properties[0].Extra = extra }},
		"Layer.Properties.Description": {keepsEdition, func(l *layer, _ *source) { l.Properties[0].Description = "Other" }},

		"DataSource.ID": {keepsEdition, func(l *layer, s *source) {
			l.DataSource = "other"
			s.ID = "other"
		}},
		"DataSource.Type":             {changesFeatures, func(_ *layer, s *source) { s.Type = model.TypeShapefile }},
		"DataSource.ConnectionString": {keepsEdition, func(_ *layer, s *source) { s.ConnectionString = "other" }},
		"DataSource.Data":             {changesFeatures, func(_ *layer, s *source) { replaceFile(s, s.Path, edited(s)) }},
		"DataSource.Data, moved":      {changesFeatures, func(_ *layer, s *source) { replaceFile(s, "old/"+s.Path, aspectFiles[s.Type]) }},
		"DataSource.Path":             {keepsEdition, func(_ *layer, s *source) { s.Path = "./" + s.Path }},
		"DataSource.Files": {changesFeatures, func(_ *layer, s *source) {
			s.Files = append(s.Files, b.commit(s.Type, "more/"+s.Path, edited(s)).Data)
			s.Data.SHA256 = s.Files[1].SHA256 // as in the parser, the hash changes with any of the files
		}},
		"DataSource.Dialect":     {eitherWay, func(_ *layer, s *source) { s.Dialect-- }},
		"DataSource.Capture":     {keepsEdition, func(_ *layer, s *source) { s.Capture = &model.Capture{} }},
		"DataSource.Description": {keepsEdition, func(_ *layer, s *source) { s.Description = "Other" }},
		"DataSource.Shared":      {keepsEdition, func(_ *layer, s *source) { s.Shared = true }},
		"DataSource.Overrides":   {keepsEdition, func(_ *layer, s *source) { s.Overrides = at }},
		"DataSource.Extra":       {keepsEdition, func(_ *layer, s *source) { s.Extra = extra }},
		"DataSource.Pos":         {keepsEdition, func(_ *layer, s *source) { s.Pos = at }},
		"DataSource.Field":       {keepsEdition, func(_ *layer, s *source) { s.Field = "dataSources[9]" }},

		"DataSource.Options.HiddenRows": {eitherWay, func(_ *layer, s *source) { s.Options.HiddenRows = model.HiddenRowsSkip }},
		"DataSource.Options.X":          {changesFeatures, func(_ *layer, s *source) { s.Options.X = "east" }},
		"DataSource.Options.Y":          {changesFeatures, func(_ *layer, s *source) { s.Options.Y = "east" }},
		"DataSource.Options.WKT":        {changesFeatures, func(_ *layer, s *source) { s.Options = model.FileOptions{WKT: "shape", FileColumn: "file"} }},
		"DataSource.Options.Delimiter":  {changesFeatures, func(_ *layer, s *source) { s.Options.Delimiter = ";" }},
		"DataSource.Options.Encoding":   {changesFeatures, func(_ *layer, s *source) { s.Options.Encoding = "windows-1251" }},
		"DataSource.Options.FileColumn": {changesFeatures, func(_ *layer, s *source) { s.Options.FileColumn = "" }},
		"DataSource.Options.Range":      {eitherWay, func(_ *layer, s *source) { s.Options.Range = "B3:H" }},
		"DataSource.Options.Records":    {changesFeatures, func(_ *layer, s *source) { s.Options.Records = "former" }},
	}
}

// aspectFiles maps a file format to a test file. All files contain the same towns. There is one file for each format that
// has format-specific data source options.
var aspectFiles = map[string]string{
	model.TypeCSV: "name,size,opened,closed,lon,lat,east,shape,seen\n" +
		"Aalst,1,2001-01-01,2005-01-01,4,50,5,POINT (6 52),31536000000\nLi\xe8ge,2,2005-01-01,2009-01-01,5,51,6,POINT (7 53),\n",
	model.TypeGeoJSON: `{"type":"FeatureCollection","features":[
		{"type":"Feature","geometry":{"type":"Point","coordinates":[4,50]},"properties":{"name":"Aalst","seen":31536000000,"size":1,"opened":"2001-01-01","closed":"2005-01-01"}},
		{"type":"Feature","geometry":{"type":"Point","coordinates":[5,51]},"properties":{"name":"Liège","size":2,"opened":"2005-01-01","closed":"2009-01-01"}}]}`,
	fileformat.JSON: `{"towns":[{"name":"Aalst","seen":31536000000,"size":1,"opened":"2001-01-01","closed":"2005-01-01","lon":4,"lat":50,"east":5}],
		"former":[{"name":"Liège","seen":null,"size":2,"opened":"2005-01-01","closed":"2009-01-01","lon":5,"lat":51,"east":6}]}`,
}

// readAspects publishes a layer on a file of the given kind, after applying `change`. It returns the layer's edition,
// and the responses that readers get from it.
func readAspects(b *bench, kind string, change func(*model.Layer, *model.DataSource)) (edition, features string) {
	source := b.commit(kind, "towns."+strings.ToLower(kind), aspectFiles[kind])
	source.Options.FileColumn = "file"
	if kind != model.TypeGeoJSON {
		source.Options.X = "lon"
		source.Options.Y = "lat"
	}
	if kind == model.TypeCSV {
		source.Options.Encoding = "windows-1252"
	}
	if kind == fileformat.JSON {
		source.Options.Records = "towns"
	}
	layer := model.Layer{ID: "towns", DataSource: "towns", Service: "s", GeometryType: "Point", SRID: 4326, Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "size", Type: "integer"}, {Name: "opened", Type: "date"},
		{Name: "closed", Type: "date"}, {Name: "file", Type: "string"}, {Name: "seen", Type: "date", Epoch: model.EpochMilliseconds},
	}}
	change(&layer, &source)
	b.activate("digest", &model.Model{
		Environment: "production", Settings: model.DefaultSettings(), DataSources: []model.DataSource{source},
		Services: []model.Service{{ID: layer.Service, Layers: []model.Layer{layer}}},
	})
	served, release := b.handler.servedLayer("production", layer.ID)
	defer release()
	for _, query := range []string{"", "?datetime=2005-01-01", "?bbox=3,49,4.5,50.5", "?sortby=-size", "?f=csv"} {
		got := b.get("/ogc/collections/"+layer.ID+"/items"+query, "Authorization", layer.Service)
		body, _, _ := strings.Cut(string(got.body), `,"links":`)
		features += fmt.Sprintln(got.StatusCode, body)
	}
	return served.Edition(), features
}

// I31: whichever field of a layer or its source changes, readers never get different features under the same edition id.
func TestEditionChangesWheneverFeaturesDo(t *testing.T) {
	b := newBench(t, func(c *Config) { c.Identify = identifyByService })
	seen := map[string]bool{}
	for kind := range aspectFiles {
		edition, features := readAspects(b, kind, func(*model.Layer, *model.DataSource) {})
		if strings.Count(features, "200 ") != 5 {
			t.Fatalf("%s: %s", kind, features)
		}
		for name, change := range fieldChanges(b) {
			changedEdition, changedFeatures := readAspects(b, kind, change.apply)
			seen[name] = seen[name] || changedFeatures != features
			if changedFeatures != features && changedEdition == edition {
				t.Errorf("%s, %s: the edition stays, but\n%sbecomes\n%s", kind, name, features, changedFeatures)
			}
			if change.effect == keepsEdition && changedEdition != edition {
				t.Errorf("%s, %s: links expire without a reason", kind, name)
			}
		}
	}
	for name, change := range fieldChanges(b) {
		if change.effect == changesFeatures && !seen[name] {
			t.Errorf("the change of %s shows in no features", name)
		}
	}
}

func TestEveryFieldHasAChange(t *testing.T) {
	changes := fieldChanges(newBench(t, nil))
	for prefix, of := range map[string]reflect.Type{
		"Layer.": reflect.TypeFor[model.Layer](), "Layer.Properties.": reflect.TypeFor[model.Property](),
		"DataSource.": reflect.TypeFor[model.DataSource](), "DataSource.Options.": reflect.TypeFor[model.FileOptions](),
	} {
		for field := range of.Fields() {
			if _, found := changes[prefix+field.Name]; !found && field.Name != "Options" {
				t.Errorf("fieldChanges lacks %s%s", prefix, field.Name)
			}
		}
	}
}
