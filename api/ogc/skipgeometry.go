package ogc

import "net/http"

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

// omitsGeometry reports whether the request asks for features without geometries, or is for an HTML page, whose map loads
// geometries itself.
func (x *exchange) omitsGeometry() bool { return x.skipsGeometry || x.isForPage() }
