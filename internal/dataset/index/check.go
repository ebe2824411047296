package index

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// TopicHiddenColumns marks the finding that a layer would publish the hidden columns of a workbook without naming them.
const TopicHiddenColumns = "hidden_columns"

// Check returns what is wrong with a layer of these data.
func (x *Index) Check(layer *model.Layer) []geo.Finding {
	findings := x.check(layer)
	if len(layer.Properties) == 0 && len(x.meta.Hidden) > 0 {
		findings = append(findings, geo.Finding{
			Field: "properties", Code: geo.CodeProperty, Topic: TopicHiddenColumns,
			Message: "the sheet has the hidden columns " + cell.List(x.meta.Hidden) + "; list the columns to publish",
		})
	}
	if ids := x.LayerIDs(layer); x.Len() > 0 && !ids.given && layer.IDColumn == "" {
		findings = append(findings, geo.Finding{Field: "idColumn", Code: geo.CodeOrder, Warning: true,
			Message: "the features have no ids of their own: their positions in the file are their ids, so these change when features " +
				"are added or removed, and the layer gets slower from page to page; set idColumn if a column is unique"})
	}
	return findings
}

// check compares a layer's definition with the content of the file.
func (x *Index) check(layer *model.Layer) []geo.Finding {
	findings := x.checkReferenceSystem(layer.SRID)
	findings = append(findings, x.checkGeometryType(layer.GeometryType)...)
	findings = append(findings, x.checkIDs(layer)...)
	findings = append(findings, x.checkPublicID(layer)...)
	findings = append(findings, x.Warnings()...)
	findings = append(findings, x.checkAdditionalCRS(layer)...)
	for i, dates := range x.surveyEpochs(layer.Properties) {
		findings = append(findings, x.checkProperty(layer, i, &dates)...)
	}
	if x.Len() > 0 && layer.Time != nil { // an empty GeoJSON file has no columns
		findings = append(findings, geo.CheckTimeColumns(layer, x.Columns())...)
	}
	return findings
}

func (x *Index) checkReferenceSystem(srid int) []geo.Finding {
	codes := x.meta.Systems
	if x.meta.Dialect >= dialects.StrictImport { // the importer has compared the srid
		return x.Misplaced()
	}
	if srid == 0 || srid == geo.WGS84 || len(codes) == 0 || slices.Contains(codes, srid) || slices.Contains(codes, 0) {
		return x.Misplaced()
	}
	return []geo.Finding{{Field: "srid", Code: geo.CodeSRID, Message: fmt.Sprintf("found %d in the file; expected %d", codes[0], srid)}}
}

func (x *Index) checkGeometryType(declared string) []geo.Finding {
	for _, found := range slices.Sorted(maps.Keys(x.meta.Types)) {
		if geo.FitsType(found, declared) {
			continue
		}
		return []geo.Finding{{Field: "geometryType", Code: geo.CodeGeometry, Message: fmt.Sprintf(
			"found %s in %s; expected %s", found, x.describeFeature(x.meta.Types[found]), declared)}}
	}
	return nil
}

// checkIDs reports features whose ids do not come from the file.
func (x *Index) checkIDs(layer *model.Layer) []geo.Finding {
	column := layer.IDColumn
	index := x.LayerIDs(layer)
	allFromFile := index.made == 0 && (index.given || column == "")
	if x.Len() == 0 || allFromFile {
		return nil
	}
	place := "id"
	if column != "" {
		place = strconv.Quote(column)
	}
	finding := geo.Finding{Field: "idColumn", Code: geo.CodeID, Warning: index.given, Count: index.made}
	want := "; expected an id in every feature"
	if index.given {
		want = fmt.Sprintf("; features without an id of their own get their place in the file instead (%d of them), and pages continue by offsets", index.made)
	}
	if index.missing > 0 {
		finding.Topic = "missing_id " + column
		finding.Message = fmt.Sprintf("%s has no string or number in %s%s", x.describeFeature(index.missing-1), place, want)
	} else {
		finding.Topic = "duplicate_id " + column
		finding.Message = fmt.Sprintf("%s has the same %s as another feature%s", x.describeFeature(index.duplicate-1), place, want)
	}
	return []geo.Finding{finding}
}

// Misplaced returns what is wrong with the reference systems of the files.
func (x *Index) Misplaced() []geo.Finding {
	findings := slices.Clone(x.meta.Positions)
	for i := range findings {
		if x.meta.Dialect < dialects.FileFormats && findings[i].Redacted == "" { // an index of an earlier build, which quoted coordinates
			findings[i].Redacted = "found positions that do not fit the CRS, or a CRS that cannot be converted; `honua validate` has the details"
		}
	}
	return findings
}

// Warnings returns what was wrong in the files, whichever layer reads them.
func (x *Index) Warnings() []geo.Finding {
	var findings []geo.Finding
	add := func(topic, heading string, n notes) {
		if n.Count > 0 {
			findings = append(findings, geo.Finding{
				Code: geo.CodeFeature, Warning: true, Topic: topic, Count: n.Count, Message: heading + n.String(),
			})
		}
	}
	add("flawed", "features are served without a part that is wrong: ", x.meta.Flaws)
	add("repaired", "geometries were repaired: ", x.meta.Repairs)
	for i, text := range x.meta.Remarks.First {
		finding := geo.Finding{Code: geo.CodeData, Warning: true, Message: text}
		if i < len(x.meta.RemarkTopics) {
			finding.Topic = x.meta.RemarkTopics[i].Topic
			finding.Count = x.meta.RemarkTopics[i].Count
		}
		findings = append(findings, finding)
	}
	if more := x.meta.Remarks.Count - len(x.meta.Remarks.First); more > 0 {
		last := &findings[len(findings)-1]
		last.Message += fmt.Sprintf("; and %d more warnings", more)
		last.Count = max(1, last.Count) + more
	}
	return findings
}

func (x *Index) checkProperty(layer *model.Layer, index int, dates *epochSurvey) []geo.Finding {
	p := layer.Properties[index]
	finding := func(field, message string) []geo.Finding {
		if x.meta.Dialect >= dialects.FileFormats {
			message += fmt.Sprintf("; if the file is right, run `honua layer add --update %s`", layer.ID)
		}
		return []geo.Finding{{Field: fmt.Sprintf("properties[%d].%s", index, field), Code: geo.CodeProperty, Message: message}}
	}
	found := x.meta.Summary.byName[p.Name]
	switch {
	case x.Len() == 0:
		return nil
	case found == nil:
		findings := finding("name", fmt.Sprintf("no feature has a property %q%s", p.Name, x.caseHint(p.Name)))
		findings[0].Warning = x.meta.Schemaless && !dependsOn(layer, p.Name)
		findings[0].Topic = "absent " + p.Name
		return findings
	}
	values := *found
	if p.Type == "integer" && x.meta.Summary.FindsFractions {
		values.Seen[kindNumber] = values.Fraction
	}
	if k := values.misfit(p.Type); k != kindNull {
		message := fmt.Sprintf("property %q: found %s in %s; expected %s", p.Name, k, x.describeFeature(values.Seen[k]-1), p.Type)
		return finding("type", message+dates.advice())
	}
	if p.Epoch == model.EpochMilliseconds && dates.isNear1970() {
		return finding("epoch", fmt.Sprintf("property %q: all its dates would be within a month of 1 January 1970, so its numbers are not milliseconds", p.Name))
	}
	if p.Epoch == "" || x.meta.Dialect < dialects.EpochWarnings {
		return nil
	}
	if doubt := dates.doubt(p); doubt != "" {
		return []geo.Finding{{
			Field: fmt.Sprintf("properties[%d].epoch", index), Code: geo.CodeProperty, Warning: true, Topic: "epoch " + p.Name,
			Message: fmt.Sprintf("property %q is served as dates, but %s; if they are wrong, remove epoch and set the type to number", p.Name, doubt),
		}}
	}
	return nil
}

// caseHint names a column that differs from a missing one only in case, or returns "".
func (x *Index) caseHint(missing string) string {
	for _, column := range x.columns {
		if strings.EqualFold(column.Name, missing) {
			return fmt.Sprintf(" (names are case-sensitive, and the file has %q)", column.Name)
		}
	}
	return ""
}

// dependsOn reports whether the ids, the filter or a check of a layer read a property.
func dependsOn(layer *model.Layer, property string) bool {
	names := append(cql.PropertyNames(layer.Filter), layer.IDColumn)
	for _, check := range layer.Checks {
		names = slices.Concat(names, check.Unique, cql.PropertyNames(check.Every))
		if check.Fresh != nil {
			names = append(names, check.Fresh.Column)
		}
	}
	return slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, property) })
}

// holds reports whether a property of the declared type can have a value of the kind. Null is allowed for
// every type.
func holds(declared string, k kind) bool {
	switch declared {
	case "string", "uuid", "time":
		return k == kindText || k == kindDate || k == kindDateTime
	case "integer":
		return k == kindInteger
	case "number":
		return k == kindInteger || k == kindNumber
	case "boolean":
		return k == kindBoolean
	case "date":
		return k == kindDate
	case "datetime":
		return k == kindDate || k == kindDateTime
	}
	return true
}
