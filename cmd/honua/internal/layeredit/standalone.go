package layeredit

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// This file shares the detection of `layer add` with commands that read files outside any configuration.

// SourceOf returns a data source without files, whose type and options are checked and spelled as the parser does it.
// Options that the type lacks are left out.
func SourceOf(sourceType string, options model.FileOptions) (model.DataSource, error) {
	d := &draft{ID: "file", Title: "File", Service: defaultService, DataSource: "file"}
	var known []string
	for f := range fileformat.All() {
		known = append(known, f.Name)
		if !strings.EqualFold(f.Name, sourceType) {
			continue
		}
		d.Type = f.Name
		d.path = "/file" + slices.Concat(f.Archives, f.Extensions)[0] // an archive needs no sidecars
		d.FileOptions = optionsOf(f, options)
	}
	if d.Type == "" {
		return model.DataSource{}, fmt.Errorf("type: %q is not one of %s", sourceType, strings.Join(known, ", "))
	}
	source, err := parseSource("local", d, []model.DataFile{{Path: d.path[1:], SHA256: strings.Repeat("0", 64), Size: 1}})
	return model.DataSource{Type: source.Type, Options: source.Options, Dialect: model.NewestDialect}, err
}

// optionsOf returns those of the options that a format has.
func optionsOf(f fileformat.Format, o model.FileOptions) model.FileOptions {
	for name, value := range map[string]*string{
		"records": &o.Records, "x": &o.X, "y": &o.Y, "wkt": &o.WKT, "delimiter": &o.Delimiter, "encoding": &o.Encoding,
		"hiddenRows": &o.HiddenRows, "range": &o.Range,
	} {
		if !slices.Contains(f.Options, name) {
			*value = ""
		}
	}
	return o
}

// IsCounterName reports whether GIS programs number a column of this name anew with each export.
func IsCounterName(column string) bool { return counterName().MatchString(columnname.Words(column)) }

// IDColumnOf returns the id column that a new layer of a file would get, or "".
func IDColumnOf(x *index.Index, file, table string) string {
	chosen, _ := chooseKey(findKeys(x, table, nameOf(file)), model.PropertyNames(x.Columns()))
	return chosen.name
}

// Refusal returns the first finding for which a node would refuse a layer, with the flag that helps, or nil.
func Refusal(findings []geo.Finding) error {
	var found inspection
	found.Findings = findings
	return found.refusal()
}
