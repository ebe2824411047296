package jsonfile

import (
	"crypto/sha256"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// leaveOutRest records the members of element that featureOf did not put into f. isWholeFile means that element is the file's
// top-level object, so its crs member was already used as the CRS of the file.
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

// leaveOutCollection adds the members of a FeatureCollection other than type, crs and features to the remainder.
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

// leaveOutSkipped adds a hash of the "features" member to the remainder, if that member was skipped because its object is not a
// FeatureCollection.
func (d *document) leaveOutSkipped() {
	if d.skippedFeatures != nil {
		d.remainder.AddToFile("features", reader.BinaryValue(d.skippedFeatures.Sum(nil)))
	}
}
