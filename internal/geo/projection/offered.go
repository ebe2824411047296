package projection

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// AdditionalCRS returns the codes in a layer's list crs that it can offer, and a warning for each other one. The rule is the
// same for all sources, so that a table keeps its CRSs when it is captured.
func AdditionalCRS(layer *model.Layer) (offered []int, refused []geo.Finding) {
	for _, code := range layer.CRS {
		if _, err := ByCode(code); err == nil {
			offered = append(offered, code)
			continue
		}
		refused = append(refused, geo.Finding{
			Field: "crs", Code: geo.CodeSRID, Warning: true, Topic: fmt.Sprint("crs ", code),
			Message: fmt.Sprintf("EPSG:%d is not offered, because coordinates cannot be converted to it", code),
		})
	}
	return offered, refused
}
