package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// Features keep their order across batches and around one that is larger than a batch, and no error of the index is lost.
func TestOrderAndErrorsAcrossBatches(t *testing.T) {
	l := newLab(t)
	geometries := slices.Repeat([]string{"null"}, 3*batchFeatures)
	geometries[batchFeatures+7] = shape("LineString", "["+strings.Repeat("[1,2],", batchBytes/5)+"[3,4]]")
	c := l.start(Config{})
	file := collectionOf(geometries...)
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

// sinkFunc is a sink that only takes features.
type sinkFunc struct {
	reader.Sink
	add func(*reader.Feature) error
}

func (s sinkFunc) Add(f *reader.Feature) error { return s.add(f) }

func TestBatchesAreBoundedInBytesAndFeatures(t *testing.T) {
	for size, held := range map[int]int{1: batchFeatures - 1, batchBytes / 4: 3, batchBytes + 1: 0} {
		added := 0
		p := &pipeline{sink: sinkFunc{add: func(f *reader.Feature) error {
			added++
			if len(f.WKB) != size || f.Line != 7 {
				t.Errorf("%d bytes in line %d", len(f.WKB), f.Line)
			}
			return nil
		}}}
		for i := range held + 1 {
			err := p.Add(&reader.Feature{WKB: make([]byte, size), Line: 7})
			wait.Done(t, p.adder.Wait)
			if err != nil || (added > 0) != (i == held) {
				t.Fatalf("%d of %d features of %d bytes were passed on: %v", added, i+1, size, err)
			}
		}
	}
}

func TestPanicOfTheSinkIsAnError(t *testing.T) {
	p := &pipeline{sink: sinkFunc{add: func(*reader.Feature) error { panic("out of range") }}}
	if err := errors.Join(p.Add(&reader.Feature{}), p.flush()); err == nil || !strings.Contains(err.Error(), "out of range") {
		t.Error(err)
	}
}
