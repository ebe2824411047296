package dataset

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func TestAllJSONFilesOfALayerAreReadInTheSameWay(t *testing.T) {
	const doors = `"doors":[{"lon":1,"lat":1},{"lon":2,"lat":2}]`
	for name, test := range map[string]struct {
		files []string
		// `positions` lists the expected coordinates of the features. `earlier` lists the coordinates under the rules of
		// Honua 0.8.0 and older, which detect the structure of each file separately (see dialects.SharedDetection).
		// It is empty if both lists are the same.
		positions, earlier string
		detected, warning  string
	}{
		"one record has a list": {
			files:     []string{`{"lon":4,"lat":52}`, `{"lon":5,"lat":53,` + doors + `}`},
			positions: "[4,52] [5,53]", earlier: "[4,52] [1,1] [2,2]",
			detected: "map[records:. x:lon y:lat]", warning: `each file is read as one record, and a list with coordinates, such as "doors"`,
		},
		"every record has a list": {
			files:     []string{`{"lon":4,"lat":52,` + doors + `}`, `{"lon":5,"lat":53,` + doors + `}`},
			positions: "[1,1] [2,2] [1,1] [2,2]",
			detected:  "map[records:doors x:lon y:lat]", warning: `to read that object as one record, set records (--records) to "."`,
		},
		"a single record has a list": {
			files:     []string{`{"lon":4,"lat":52,` + doors + `}`},
			positions: "[1,1] [2,2]",
			detected:  "map[records:doors x:lon y:lat]", warning: `to read that object as one record, set records (--records) to "."`,
		},
		"only some pairs show their order": {
			files:     []string{`{"location":[89,35]}`, `{"location":[139,35]}`, `{"location":[135,34]}`},
			positions: "[89,35] [139,35] [135,34]", earlier: "[35,89] [139,35] [135,34]",
			detected: "map[x:location.0 y:location.1]", warning: "x before y",
		},
		"one file has a further geometry": {
			files:     []string{`{"lon":4,"lat":52}`, `{"lon":5,"lat":53,"geometry":"POINT (1 1)"}`},
			positions: "[4,52] [5,53]", earlier: "[4,52] [1,1]",
			detected: "map[x:lon y:lat]",
		},
		"no members fit all files": {
			files:     []string{`{"lon":4,"lat":52}`, `{"lon":null,"lat":null,"geometry":"POINT (5 53)"}`},
			positions: "[4,52] [5,53]",
			detected:  "map[]", warning: `its geometry is read from "geometry" of the records at ".", but that of data/0.geojson from "lon" and "lat"`,
		},
		"no list is in all files": {
			files:     []string{`{"a":[{"lon":4,"lat":52}]}`, `{"b":[{"lon":5,"lat":53}]}`},
			positions: "[4,52] [5,53]",
			detected:  "map[x:lon y:lat]", warning: "because no choice fits all files",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			cache := l.start(Config{})
			read := func(dialect model.Dialect) (positions, detected, warnings string) {
				spec := l.commit(test.files...)
				spec.Type = fileformat.JSON
				spec.Dialect = dialect
				x := l.open(cache, spec)
				for row := range x.Len() {
					positions += " " + string(rawjson.Member(x.Geometry(row), "coordinates"))
				}
				for _, warning := range x.Warnings() {
					warnings += warning.Message
				}
				return positions[1:], fmt.Sprint(x.Detected()), warnings
			}
			positions, detected, warnings := read(dialects.SharedDetection)
			if diff := cmp.Diff(test.positions+test.detected, positions+detected); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if !strings.Contains(warnings, test.warning) || (test.warning == "") != (warnings == "") {
				t.Errorf("got the warnings %q, want %q", warnings, test.warning)
			}
			if test.earlier == "" {
				test.earlier = test.positions
			}
			if positions, _, _ := read(dialects.SharedDetection - 1); positions != test.earlier {
				t.Errorf("a version of the earlier dialect has %s, want %s", positions, test.earlier)
			}
		})
	}
}
