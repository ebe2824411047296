package ogc

import (
	"context"
	"net/http"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// skipGeometryParameter leaves the geometries out of a response. pygeoapi and ldproxy call it the same.
const skipGeometryParameter = "skipGeometry"

// tableQuery selects a CSV file that fits a spreadsheet, whose cells are too small for the WKT of a detailed boundary.
const (
	tableQuery = "f=csv&" + skipGeometryParameter + "=true"
	tableTitle = "CSV without geometry"
)

// readSkipGeometry sets x.skipsGeometry. If the parameter is invalid, it answers 400 and returns false.
func (x *exchange) readSkipGeometry() bool {
	text, given := x.params.lookup(skipGeometryParameter)
	if given && text != "true" && text != "false" {
		x.problem(http.StatusBadRequest, badParameter(skipGeometryParameter, "true or false").Error())
		return false
	}
	x.skipsGeometry = text == "true"
	return true
}

// withoutGeometry returns a feature whose geometry is null.
func withoutGeometry(feature []byte) []byte {
	return rawjson.WithMember(feature, "geometry", []byte("null"))
}

// skipGeometry leaves the geometries out of the file.
func (job *fileJob) skipGeometry() {
	read := job.read
	job.content.SkipGeometry = true
	job.read = func(ctx context.Context, emit func([]byte) error) error {
		return read(ctx, func(feature []byte) error { return emit(withoutGeometry(feature)) })
	}
}
