package jsonfile

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/geojson"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Split returns the parts of a GeoJSON Feature, which is valid JSON without spaces. If only its type is wrong, it
// returns the parts with the error.
func Split(feature []byte) (reader.Feature, error) {
	var p reader.Feature
	var kind []byte
	if feature[0] != '{' {
		return p, fmt.Errorf("it is %s, no feature", kindOf(feature))
	}
	for key, value := range rawjson.Members(feature) {
		var target *[]byte
		switch string(key) {
		case "type":
			target = &kind
		case "geometry":
			target = &p.GeoJSON
		case "properties":
			target = &p.Properties
		case "id":
			target = &p.ID
		default:
			continue
		}
		if *target != nil {
			return reader.Feature{}, fmt.Errorf("%q twice", key)
		}
		*target = value
	}
	if string(kind) != `"Feature"` {
		return p, fmt.Errorf("its type is %s, not \"Feature\"", geojson.DescribeType(kind))
	}
	return p, nil
}

// kindOf describes a value that is no object without quoting it.
func kindOf(value []byte) string {
	switch {
	case rawjson.IsString(value):
		return "a string"
	case rawjson.IsNumber(value):
		return "a number"
	case value[0] == '[':
		return "an array"
	}
	return string(value)
}

// featureOf returns an element of a file without its faulty parts. Every element becomes a feature, so that positions are
// the same as in the file.
func featureOf(element []byte, dialect model.Dialect) reader.Feature {
	f, err := Split(element)
	if err != nil {
		// People who edit by hand forget the type. What has a geometry is a feature all the same.
		if f.GeoJSON == nil || dialect < dialects.FileFormats {
			f = reader.Feature{Defects: reader.UnreadablePosition}
		}
		f.Flaws = append(f.Flaws, err.Error())
	}
	for _, part := range []*[]byte{&f.ID, &f.GeoJSON, &f.Properties} {
		if rawjson.IsNull(*part) {
			*part = nil
		}
	}
	if f.Properties != nil && f.Properties[0] != '{' {
		f.Properties = nil
		f.Flaws = append(f.Flaws, "properties: neither an object nor null")
	}
	if f.ID != nil && !rawjson.IsString(f.ID) && !rawjson.IsNumber(f.ID) {
		f.ID = nil
		f.Flaws = append(f.Flaws, "id: neither a string nor a number")
	}
	return f
}
