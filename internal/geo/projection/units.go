package projection

import (
	"fmt"
	"math"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// CheckUnits says what is wrong with the positions of a layer, if anything is. Of the features that were read, so many have
// positions that can be degrees. example is a position that cannot, or else one that can. The system is nil if it is not known.
func CheckUnits(srid int, system *System, read, degrees int, example string) []geo.Finding {
	finding := geo.Finding{Field: "srid", Code: geo.CodeSRID}
	geographic := system != nil && system.project == nil
	inDegrees := geographic && system.meridian == 0 && math.Abs(system.unit-math.Pi/180) < 1e-12
	var rest string
	switch {
	case (inDegrees || geo.IsInDegrees(srid)) && degrees < read:
		finding.Warning = 2*(read-degrees) <= read // the others are served
		finding.Topic = "not_degrees"
		finding.Count = read - degrees
		rest = fmt.Sprintf("; expected longitude and latitude (%d of %d features that were read are elsewhere)", read-degrees, read)
	case system != nil && !geographic && degrees == read && read > 0:
		finding.Warning = true
		finding.Topic = "looks_like_degrees"
		rest = fmt.Sprintf(", and only such positions; EPSG:%d has metres or feet, but these look like degrees", srid)
	default:
		return nil
	}
	finding.Message = "found " + example + rest
	finding.Redacted = "found a position" + rest
	return []geo.Finding{finding}
}
