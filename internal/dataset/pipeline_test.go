package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// Features keep their order across batches and around one that is larger than a batch, and no error of the index is lost.
func TestOrderAndErrorsAcrossBatches(t *testing.T) {
	l := newLab(t)
	geometries := slices.Repeat([]string{"null"}, 3*batchFeatures)
	geometries[batchFeatures+7] = shape("LineString", "["+strings.Repeat("[1,2],", batchBytes/5)+"[3,4]]")
	c, file := l.start(Config{}), collectionOf(geometries...)
	x := l.open(c, l.commit(file))
	for i, geometry := range geometries {
		if string(x.Properties(i)) != fmt.Sprintf(`{"n":%d}`, i) || cmp.Or(string(x.Geometry(i)), "null") != geometry {
			t.Fatalf("feature %d: %s, %.40s", i, x.Properties(i), x.Geometry(i))
		}
	}
	for _, at := range []int{0, batchFeatures + 7, len(geometries) - 1} {
		spec := l.commit(strings.Replace(file, fmt.Sprintf(`{"n":%d}`, at), `{"file":1}`, 1))
		spec.FileColumn = "file"
		if err := c.Import(t.Context(), spec, nil); !errors.Is(err, ErrInvalid) {
			t.Errorf("feature %d: %v", at, err)
		}
	}
}
