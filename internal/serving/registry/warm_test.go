package registry

import (
	"context"
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// coldDriver reports for which layers its sources are prepared, and when that ends.
type coldDriver struct {
	fakeDriver
	layers chan string
	ended  chan error
}

func (d *coldDriver) Warm(ctx context.Context, source Source, layers []*model.Layer) {
	ReadOne(ctx, source, layers)
	for _, layer := range layers {
		d.layers <- layer.ID
	}
	<-ctx.Done()
	d.ended <- ctx.Err()
}

// Sources are prepared before the first request, and the preparation stops when the catalog is no
// longer served.
func TestSourcesAreReadiedWhenServed(t *testing.T) {
	driver := &coldDriver{layers: make(chan string, 2), ended: make(chan error, 1)}
	r, _ := newTestRegistry(t, driver, nil)
	c := mustBuild(t, r, "1", Structural, testModel(fakeSourceOf("a", "one")))
	if driver.openedCount() != 0 {
		t.Fatal("opened before it is served")
	}
	r.Swap("production", c)
	if got := wait.Receive(t, driver.layers); got != "a" || driver.openedCount() != 1 {
		t.Errorf("readied for %q, %d opened", got, driver.openedCount())
	}
	r.Swap("production", nil)
	if err := wait.Receive(t, driver.ended); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	mustClose(t, r)
	if driver.closedCount() != 1 {
		t.Error("the source stays open")
	}
}
