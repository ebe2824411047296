package parser

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// columnRules say how a list of properties is read.
type columnRules struct {
	// freeNames means that any name is allowed, because the names are those of a GeoJSON file and not of columns.
	freeNames bool
	// geometry is the layer's geometry column if the list may have it, like the fields of Honua.Server.
	geometry string
	fields   bool
	// inRepository means that the layer's data source is a file in the Git repository.
	inRepository bool
	// sourceType is the type of that data source, or empty if it is unknown.
	sourceType string
}

// properties reads a layer's properties.
func (p *parser) properties(v value, rules columnRules) []model.Property {
	if v.kind() != kindArray {
		v.expectKind(kindArray)
		return nil
	}
	list := make([]model.Property, 0, min(v.count(), 64))
	first := make(map[string]int, cap(list))
	for element := range v.elements() {
		property := p.property(element, rules)
		if i, twice := first[model.Fold(property.Name)]; twice && property.Name != "" {
			element.fail(model.CodeDuplicateID, "the property %s is already listed as %s[%d]", excerpt.Quote(property.Name), v.path(), i)
		} else {
			first[model.Fold(property.Name)] = int(element.index)
		}
		if p.clean() {
			list = append(list, property)
		}
	}
	return list
}

// fields reads Honua.Server's list of the columns that features show. The geometry may be among them. It refuses a list
// without any other column, because the layer would then show all columns.
func (p *parser) fields(v value, rules columnRules) []model.Property {
	rules.fields = true
	list := slices.DeleteFunc(p.properties(v, rules), func(property model.Property) bool {
		return property.Type == typeGeometry || (rules.geometry != "" && property.Name == rules.geometry)
	})
	if len(list) == 0 && v.count() > 0 && p.clean() {
		v.fail(model.CodeInvalid, "names no column besides the geometry; name at least one, or leave it out to show all")
	}
	return list
}

func (p *parser) property(v value, rules columnRules) model.Property {
	var property model.Property
	v.require("name")
	if !v.lenient() || !v.has("dataType") {
		v.require("type")
	}
	var kind, dataType, epoch value
	var dateOptions []value
	for name, member := range v.fields(p.known.property) {
		switch {
		case name == "name" && rules.freeNames:
			property.Name = p.freeName(member)
		case name == "name":
			property.Name = p.column(member)
		case name == "type":
			kind = member
		case name == "dataType":
			dataType = member
		case p.describesDatasets() && member.name() == "alias":
			property.Extra = keepLabel(member, property.Extra, kindString)
		case p.isEpoch(member):
			epoch = member
		case p.dateKey(member) != "":
			dateOptions = append(dateOptions, member)
		case p.readsKey(member, "description"):
			describeProperty(&property, member)
		default:
			property.Extra = p.keep(member, property.Extra, p.known.property)
		}
	}
	switch {
	case kind.doc != nil:
		property.Type = p.propertyType(kind, rules.fields)
		if dataType.doc != nil {
			property.Extra = dataType.store(property.Extra)
		}
	case dataType.doc != nil:
		dataType.need("dataType")
		property.Type = p.propertyType(dataType, rules.fields)
	}
	property.Epoch = p.epoch(epoch, property, rules)
	for _, option := range dateOptions {
		p.dateOption(option, &property, rules)
	}
	return property
}

// describeProperty sets p.Description from v, the value of a property's "description" key. A null or empty description
// goes into p.Extra instead. Releases that do not know the key store it in p.Extra too, so all releases parse a file with
// an empty description into the same model.
func describeProperty(p *model.Property, v value) {
	if v.kind() != kindNull {
		p.Description = optionalText(v)
	}
	if p.Description == "" {
		p.Extra = v.store(p.Extra)
		return
	}
	v.needDialect(dialects.DatasetInfo, "the description of a property")
}

// typeGeometry is the type of a field that is the layer's geometry, and therefore no property.
const typeGeometry = "geometry"

func (p *parser) propertyType(v value, field bool) string {
	if !v.expectKind(kindString) {
		return ""
	}
	text := v.text()
	known := propertyType(text)
	if known == "" && v.lenient() {
		known = fieldType(text)
		if known == typeGeometry && !field {
			known = ""
		}
		if known != "" {
			v.need("a type as Honua.Server names it")
		}
	}
	if known == "" {
		types := model.PropertyTypes()
		v.fail(model.CodeUnknownValue, "unknown property type %s (known: %s)%s", excerpt.Quote(text), strings.Join(types, ", "), spelling.Suggest(text, types))
	}
	return known
}

func (p *parser) freeName(v value) string {
	if !v.expectKind(kindString) {
		return ""
	}
	name := v.text()
	if name == "" || len(name) > 256 || strings.ContainsFunc(name, unicode.IsControl) {
		v.fail(model.CodeInvalid, "%s is not the name of a property: up to 256 bytes without control characters", excerpt.Quote(name))
	}
	return p.intern(name)
}

// bbox reads an extent: four or six numbers, the lower corner first, longitudes and latitudes in degrees.
func bbox(v value) []float64 {
	box, valid := numbers(v)
	if !valid {
		return nil
	}
	code, message := boxProblem(box)
	if message != "" {
		v.fail(code, "%s", message)
	}
	if len(box) != 4 && len(box) != 6 {
		return nil
	}
	return box
}

// numbers reads a list of numbers, and reports elements that are none.
func numbers(v value) (list []float64, valid bool) {
	valid = v.kind() == kindArray
	for element := range v.elements() {
		number, ok := element.number()
		valid = valid && ok
		list = append(list, number)
	}
	return list, valid
}

// boxProblem says why numbers are no extent. The message is empty if they are one.
func boxProblem(box []float64) (code, message string) {
	if len(box) != 4 && len(box) != 6 {
		return model.CodeInvalid, "must have 4 numbers (west, south, east, north) or 6, not " + strconv.Itoa(len(box))
	}
	half := len(box) / 2
	west := box[0]
	south := box[1]
	east := box[half]
	north := box[half+1]
	switch {
	case math.Abs(west) > 180 || math.Abs(east) > 180:
		return model.CodeOutOfRange, "longitudes must be from -180 to 180"
	case math.Abs(south) > 90 || math.Abs(north) > 90:
		return model.CodeOutOfRange, "latitudes must be from -90 to 90"
	case south > north:
		return model.CodeInvalid, "the southern edge must not be north of the northern one (order: west, south, east, north)"
	case half == 3 && box[2] > box[5]:
		return model.CodeInvalid, "the least height must not be above the greatest"
	}
	return "", ""
}
