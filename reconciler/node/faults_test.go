package node

import (
	"fmt"
	"testing"
)

func TestGroupedFaultsNameEveryLayer(t *testing.T) {
	drift := []Drift{{Kind: driftData, Object: "a.gpkg", Message: "it differs"}}
	for i := range 600 {
		drift = append(drift,
			Drift{Kind: DriftSource, Object: fmt.Sprint("t", i), Message: "refused", source: "gis", remote: true},
			Drift{Kind: DriftSource, Object: fmt.Sprint("f", i), Message: fmt.Sprint("no table ", i), source: "file"})
	}
	faults := groupFaults(drift)
	layers := map[string]int{}
	for _, f := range faults {
		layers[f.GetKind()] += len(f.GetLayers())
	}
	if got := fmt.Sprint(layers); got != "map[copy:0 database:600 file:600]" || len(faults) != 51 {
		t.Errorf("%d causes, with the layers %s", len(faults), got)
	}
}
