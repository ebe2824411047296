package registry

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// placedDriver opens sources that know the extents of their layers.
type placedDriver struct {
	fakeDriver
	extent func(ctx context.Context, layer *model.Layer) (*geo.BBox, error)
	asked  atomic.Int64
}

type placedSource struct {
	Source
	driver *placedDriver
}

func (d *placedDriver) Open(ctx context.Context, spec Spec) (Source, error) {
	source, err := d.fakeDriver.Open(ctx, spec)
	return &placedSource{source, d}, err
}

func (s *placedSource) Extent(ctx context.Context, layer *model.Layer) (*geo.BBox, error) {
	s.driver.asked.Add(1)
	return s.driver.extent(ctx, layer)
}

func mustClose(t *testing.T, r *Registry) {
	t.Helper()
	if err := r.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// An extent follows the data, but right after a search there is no new one.
func TestExtentFollowsTheData(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var now atomic.Pointer[geo.BBox]
		driver := &placedDriver{extent: func(context.Context, *model.Layer) (*geo.BBox, error) { return now.Load(), nil }}
		r, _ := newTestRegistry(t, driver, nil)
		defer mustClose(t, r)
		m := testModel(fakeSourceOf("a", "one"), fakeSourceOf("written", "two"))
		m.Services[0].Layers[1].BBox = []float64{1, 2, 3, 4}
		c := mustBuild(t, r, "1", Structural, m)
		r.Swap("production", c)
		layer := c.Layers()[0]
		if version := c.Locate(t.Context(), c.Layers()...); version != 0 || layer.Extent() != nil || driver.asked.Load() != 1 {
			t.Fatalf("version %d, %v, asked %d times", version, layer.Extent(), driver.asked.Load())
		}
		now.Store(&geo.BBox{MinX: 1, MaxX: 2})
		c.Locate(t.Context(), c.Layers()...)
		if layer.Extent() != nil || driver.asked.Load() != 1 {
			t.Error("looked again at once")
		}
		time.Sleep(extentRest)
		if version := c.Locate(t.Context(), c.Layers()...); version != 1 || *layer.Extent() != *now.Load() {
			t.Errorf("version %d, %v", version, layer.Extent())
		}
		// If a source does not answer, the last extent stays.
		driver.extent = func(context.Context, *model.Layer) (*geo.BBox, error) { return nil, geo.ErrUnavailable }
		time.Sleep(extentRest)
		if version := c.Locate(t.Context(), c.Layers()...); version != 1 || layer.Extent() == nil || driver.asked.Load() != 3 {
			t.Errorf("version %d, %v, asked %d times", version, layer.Extent(), driver.asked.Load())
		}
	})
}

// A source that hangs delays only one answer, by half a second. It does not delay later answers, other sources
// or the replacement of the catalog.
func TestExtentsOfASourceThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		driver := &placedDriver{extent: func(ctx context.Context, layer *model.Layer) (*geo.BBox, error) {
			if layer.DataSource == "hangs" {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return &geo.BBox{MaxX: 1}, nil
		}}
		r, _ := newTestRegistry(t, driver, nil)
		model := testModel(fakeSourceOf("hangs", "one"), fakeSourceOf("answers", "two"))
		second := model.Services[0].Layers[0]
		second.ID = "hangs too"
		model.Services[0].Layers = append(model.Services[0].Layers, second)
		c := mustBuild(t, r, "1", Structural, model)
		r.Swap("production", c)
		begun := time.Now()
		took := func() time.Duration { defer func() { begun = time.Now() }(); return time.Since(begun) }
		c.Locate(t.Context(), c.Layers()...)
		if took() != extentPatience || c.Layers()[1].Extent() == nil {
			t.Error("the other source's extent is missing, or was waited for too long")
		}
		time.Sleep(extentLimit)
		if driver.asked.Load() != 2 {
			t.Errorf("asked %d times: a source that hangs is not asked for its other layers", driver.asked.Load())
		}
		time.Sleep(extentLimit * extentShare)
		took()
		c.Locate(t.Context(), c.Layers()[0])
		waited := took()
		synctest.Wait()
		if waited != 0 || driver.asked.Load() != 3 {
			t.Error("waited again for what had not come in time")
		}
		mustClose(t, r)
		if took() != 0 {
			t.Error("the replaced catalog waits for extents that nobody needs")
		}
	})
}
