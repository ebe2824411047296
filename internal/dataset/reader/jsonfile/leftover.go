package jsonfile

import (
	"crypto/sha256"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// leaveOutRest adds to f.Leftovers the members of a GeoJSON feature that featureOf did not use, except bbox. `element` is
// the feature's JSON. isWholeFile means that the feature is the file's top-level object. In that case a "crs" member is
// not a leftover, because it sets the CRS of the file.
func leaveOutRest(f *reader.Feature, element []byte, isWholeFile bool) {
	if element[0] != '{' {
		f.LeaveOut("feature", element)
		return
	}
	for key, value := range rawjson.Members(element) {
		var isRead bool
		switch string(key) {
		case "type":
			isRead = string(value) == `"Feature"`
		case "geometry":
			isRead = f.GeoJSON != nil
		case "properties":
			isRead = f.Properties != nil
		case "id":
			isRead = f.ID != nil
		case "crs":
			isRead = isWholeFile
		case "bbox": // it follows from the geometry
			isRead = true
		}
		if !isRead {
			f.LeaveOut(string(key), value)
		}
	}
}

// leaveOutCollection adds all members of a FeatureCollection except "type", "crs" and "features" to d.remainder. The
// added members are not served, but a review compares them.
func (d *document) leaveOutCollection() {
	for key, value := range rawjson.Members(d.root) {
		if name := string(key); name != "type" && name != "crs" && name != "features" {
			d.remainder.AddToFile(name, value)
		}
	}
}

func (d *document) hashSkipped(element []byte) {
	if d.skippedFeatures == nil {
		d.skippedFeatures = sha256.New()
	}
	d.skippedFeatures.Write(element)
}

// leaveOutSkipped handles a top-level object that has a "features" array, but is not a FeatureCollection. Such an array
// is not served. Its hash is added to d.remainder, so that a review can see whether it changed.
func (d *document) leaveOutSkipped() {
	if d.skippedFeatures != nil {
		d.remainder.AddToFile("features", reader.BinaryValue(d.skippedFeatures.Sum(nil)))
	}
}
