package registry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// fakeDriver opens sources whose features name their layer, unless it is down.
type fakeDriver struct {
	down atomic.Bool

	mu       sync.Mutex
	opened   []string
	closed   []string
	findings map[string][]geo.Finding // by layer
}

func (d *fakeDriver) Open(_ context.Context, spec Spec) (Source, error) {
	if d.down.Load() {
		return nil, fmt.Errorf("%w: cannot dial %s", geo.ErrUnavailable, spec.ConnectionString)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opened = append(d.opened, spec.ConnectionString)
	return &fakeSource{driver: d, connection: spec.ConnectionString}, nil
}

func (d *fakeDriver) openedCount() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.opened)
}

func (d *fakeDriver) closedCount() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.closed)
}

type fakeSource struct {
	driver     *fakeDriver
	connection string
	shut       atomic.Bool
}

func (s *fakeSource) Check(_ context.Context, layer *model.Layer) ([]geo.Finding, error) {
	if s.driver.down.Load() {
		return nil, fmt.Errorf("%w: lost %s", geo.ErrUnavailable, s.connection)
	}
	if s.connection == "unreachable" {
		return nil, ErrUnreachable
	}
	return s.driver.findings[layer.ID], nil
}

func (s *fakeSource) Query(_ context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	if s.shut.Load() {
		return geo.Page{}, errors.New("queried after Close")
	}
	if s.driver.down.Load() {
		return geo.Page{}, fmt.Errorf("%w: lost %s", geo.ErrUnavailable, s.connection)
	}
	return geo.Page{Matched: 1, Returned: 1}, emit([]byte(`{"id":"` + layer.ID + `"}`))
}

func (s *fakeSource) Get(context.Context, *model.Layer, string, geo.CRS) ([]byte, error) {
	return nil, geo.ErrFeatureNotFound
}

func (s *fakeSource) Version(context.Context) (string, error) { return "", nil }

func (s *fakeSource) Close() error {
	s.shut.Store(true)
	s.driver.mu.Lock()
	defer s.driver.mu.Unlock()
	s.driver.closed = append(s.driver.closed, s.connection)
	return nil
}

func newTestRegistry(t *testing.T, driver Driver, environment map[string]string) (*Registry, *strings.Builder) {
	t.Helper()
	var log strings.Builder
	r, err := New(Config{
		Drivers:   map[string]Driver{"Fake": driver},
		LookupEnv: func(name string) (string, bool) { v, ok := environment[name]; return v, ok },
		ReadFile:  os.ReadFile,
		Logger:    slog.New(slog.NewTextHandler(&log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	return r, &log
}

// testModel returns a model of one service that has a layer for each source, with
// the same id.
func testModel(sources ...model.DataSource) *model.Model {
	m := &model.Model{Environment: "production", DataSources: sources, Settings: model.DefaultSettings()}
	service := model.Service{ID: "gis-service"}
	for i, source := range sources {
		service.Layers = append(service.Layers, model.Layer{
			ID: source.ID, DataSource: source.ID, Service: service.ID,
			Pos: model.Position{File: "environments/production/metadata.json", Line: 10 + i, Column: 5},
		})
	}
	m.Services = []model.Service{service}
	return m
}

func fakeSourceOf(id, connection string) model.DataSource {
	return model.DataSource{ID: id, Type: "Fake", ConnectionString: connection,
		Pos: model.Position{File: "environments/production/datasources.json", Line: 3, Column: 7}}
}

func mustBuild(t *testing.T, r *Registry, digest string, checks Checks, model *model.Model) *Catalog {
	t.Helper()
	c, problems := r.Build(t.Context(), BuildInput{Environment: "production", Digest: digest, Model: model, Checks: checks})
	if c == nil {
		t.Fatalf("Build: %v", problems)
	}
	return c
}

// ask queries a layer and returns what it emitted.
func ask(t *testing.T, c *Catalog, layer string) (string, error) {
	t.Helper()
	found, ok := c.Layer(layer)
	if !ok {
		t.Fatalf("no layer %q", layer)
	}
	var got strings.Builder
	_, err := found.Query(t.Context(), geo.Query{Limit: 1}, func(feature []byte) error {
		got.Write(feature)
		return nil
	})
	return got.String(), err
}

func discard() *slog.Logger { return slog.New(slog.DiscardHandler) }
