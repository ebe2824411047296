package node

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// databases is a driver that connects to no server, and records what it was given to connect with.
type databases struct {
	mu     sync.Mutex
	opened []string
}

func (d *databases) Open(_ context.Context, spec registry.Spec) (registry.Source, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.opened = append(d.opened, spec.ConnectionString)
	return nil, geo.ErrUnavailable
}

func (*databases) Place(string) string { return "db.example.org:5432" }

// The author of a commit chooses the server that gets the password. The password is therefore not even read before
// somebody who may approve the deployment allows the source to be opened.
func TestSecretsStayUntilASourceIsOpened(t *testing.T) {
	l := newLab(t)
	n := l.open()
	driver := &databases{}
	var mu sync.Mutex
	var read []string
	own, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypePostgreSQL: driver}, Logger: slog.New(slog.DiscardHandler),
		LookupEnv: func(name string) (string, bool) {
			mu.Lock()
			defer mu.Unlock()
			read = append(read, name)
			return "the-password", true
		},
		ReadFile: func(string) ([]byte, error) { return nil, geo.ErrUnavailable },
	})
	if err != nil {
		t.Fatal(err)
	}
	n.config.Registry = own
	id := l.recordFiles(`{"datasources":[{"id":"db","type":"PostgreSQL","connectionString":"Host=db.example.org;Database=gis;Username=gis;Password=${GIS_PASSWORD}"}]}`,
		`{"services":[{"id":"s","title":"s","layers":[{"id":"parcels","title":"Parcels","datasource":"db","table":"parcels","geometryColumn":"geom","geometryType":"Polygon","srid":4326}]}]}`)

	look := func() (layers int, withheld []registry.Withheld) {
		t.Helper()
		built, withheld, err := n.Preview(t.Context(), id)
		if err != nil {
			t.Fatal(err)
		}
		defer built.Release()
		for _, layer := range built.Layers() {
			if _, err := layer.Query(t.Context(), geo.Query{Limit: 1}, func([]byte) error { return nil }); err == nil {
				t.Error("there is no server, and it answers")
			}
		}
		return len(built.Layers()), withheld
	}
	layers, left := look()
	if layers != 0 || len(left) != 1 || left[0].Place != "db.example.org:5432" {
		t.Errorf("%d layers, left out %+v", layers, left)
	}
	if place, ok, err := n.Withheld(id, "db"); !ok || place != "db.example.org:5432" || err != nil {
		t.Errorf("%q, %t, %v", place, ok, err)
	}
	if len(driver.opened) > 0 || len(read) > 0 {
		t.Fatalf("opened %q, read %q", driver.opened, read)
	}

	l.decide("grace", &pb.Payload{Command: &pb.Payload_RecordAction{RecordAction: &pb.RecordActionCommand{Action: fsm.OpenSource, Object: id, Detail: "db"}}})
	if !slices.Equal(n.OpenedSources(id), []string{"db"}) {
		t.Errorf("opened are %q", n.OpenedSources(id))
	}
	if layers, left := look(); layers != 1 || len(left) > 0 {
		t.Errorf("%d layers, left out %+v", layers, left)
	}
	if want := "Host=db.example.org;Database=gis;Username=gis;Password='the-password'"; !slices.Equal(driver.opened, []string{want}) {
		t.Errorf("opened %q", driver.opened)
	}
}

// A version that the cluster does not keep any more has no preview, although the node may still have it on its disk.
func TestPreviewOfADeletedVersionFails(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	first := l.record("points.geojson", "first")
	for _, layer := range []string{"second", "third", "fourth", "fifth"} {
		l.record("points.geojson", layer)
	}
	if _, _, err := n.Preview(t.Context(), first); !errors.Is(err, errNoPreview) || !strings.Contains(err.Error(), "not kept") {
		t.Errorf("%v", err)
	}
	if _, _, err := n.Preview(t.Context(), "nothing"); !errors.Is(err, errNoPreview) || !strings.Contains(err.Error(), "no deployment") {
		t.Errorf("%v", err)
	}
}

func TestUnknownPreviewsAreRefused(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	if _, _, err := n.Preview(t.Context(), "my-env-1"); !errors.Is(err, errNoPreview) || !strings.Contains(err.Error(), "no deployment") {
		t.Errorf("an unknown deployment: %v", err)
	}
}

func TestPreviewIsOfItsDeployment(t *testing.T) {
	l := newDataLab(t)
	n := l.open()
	defer n.Close()
	id := l.record("points.geojson", "cities")
	built, _, err := n.Preview(t.Context(), id)
	if err != nil || built.Environment() != labEnvironment || built.Digest() != l.store.State().Deployment(id).Digest {
		t.Fatal(built, err)
	}
	built.Release()
	l.beginWithFile("nobody sends it")
	if _, _, err := n.Preview(t.Context(), l.environment().CurrentID); !errors.Is(err, errNoPreview) {
		t.Errorf("without its data: %v", err)
	}
}
