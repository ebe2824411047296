package projection

import (
	"errors"
	"math"
	"testing"
)

func TestNodeFilesRefuseAnUnsupportedDefinition(t *testing.T) {
	if system, err := NodeFileRules().Parse(`LOCAL_CS["Site grid",UNIT["metre",1]]`); !errors.Is(err, errUnknown) {
		t.Errorf("system %v, error %v; want ErrUnknown", system, err)
	}
}

// An upgrade changes the rules for files on the nodes, and must not take their geometries away.
func TestNodeFilesKeepEveryCRSAndArea(t *testing.T) {
	for code := range 32768 {
		old, err := Rules{}.ByCode(code)
		if err != nil {
			continue
		}
		now, err := NodeFileRules().ByCode(code)
		if err != nil {
			t.Errorf("EPSG:%d: %v", code, err)
			continue
		}
		for _, s := range old.shifts {
			lon := s.west + math.Mod(s.east-s.west+360, 360)/2
			lat := (s.south + s.north) / 2
			if len(now.shifts) > 0 && now.shiftAt(radians(lon), radians(lat)) == nil {
				t.Errorf("EPSG:%d loses the area %v", code, s.area)
			}
		}
	}
}
