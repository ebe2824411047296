package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// scriptedServer is a database whose tables answer after a delay, or with an error. The table "*" stands for all.
type scriptedServer struct {
	Source

	mu      sync.Mutex
	replies map[string]reply
	probes  map[string]int
	opens   int
}

type reply struct {
	delay time.Duration
	err   error
}

func (s *scriptedServer) Open(context.Context, Spec) (Source, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.opens++
	return s, nil
}

func (s *scriptedServer) Close() error { return nil }

func (s *scriptedServer) Check(ctx context.Context, layer *model.Layer) ([]geo.Finding, error) {
	s.mu.Lock()
	s.probes[layer.ID]++
	r, ok := s.replies[layer.ID]
	if !ok {
		r = s.replies["*"]
	}
	s.mu.Unlock()
	if !clock.Sleep(ctx, r.delay+time.Millisecond) {
		return nil, ctx.Err()
	}
	return nil, r.err
}

// script replaces the replies, and returns how often each layer was probed since the last call.
func (s *scriptedServer) script(replies map[string]reply) map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	probes := s.probes
	s.replies = replies
	s.probes = map[string]int{}
	return probes
}

func tablesModel(count int) *model.Model {
	m := testModel(model.DataSource{ID: "db", Type: model.TypePostgreSQL, ConnectionString: "${SECRET}"})
	m.Services[0].Layers = nil
	for i := range count {
		m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{ID: fmt.Sprint("t", i), DataSource: "db"})
	}
	return m
}

// withTables runs a test against a registry that serves the layers t0, t1, … of one server.
func withTables(t *testing.T, test func(t *testing.T, r *Registry, server *scriptedServer, count int)) {
	for _, count := range []int{6, 600} {
		synctest.Test(t, func(t *testing.T) {
			server := &scriptedServer{probes: map[string]int{}}
			r, _ := newTestRegistry(t, server, map[string]string{"SECRET": "s3cr3t"})
			r.config.Drivers[model.TypePostgreSQL] = server
			defer mustClose(t, r)
			r.Swap("production", mustBuild(t, r, "first", Strict, tablesModel(count)))
			test(t, r, server, count)
		})
	}
}

// faultsAfter probes as a node does, and returns the layers that have a fault in the end.
func faultsAfter(t *testing.T, r *Registry, d time.Duration) (layers []string) {
	for elapsed := time.Duration(0); elapsed < d; elapsed += 2 * time.Second {
		scope := ProbeFailing
		if elapsed%(10*time.Second) == 0 {
			scope = ProbeDue
		}
		r.ProbeLayers(t.Context(), "production", scope)
		time.Sleep(2 * time.Second)
	}
	results, _ := r.ProbeLayers(t.Context(), "production", ProbeNone)
	for _, result := range results {
		if !result.OK && !result.Unknown {
			layers = append(layers, result.Layer)
		}
	}
	return layers
}

func TestLockBecomesAFaultOfItsLayerAfterAMinute(t *testing.T) {
	withTables(t, func(t *testing.T, r *Registry, server *scriptedServer, _ int) {
		server.script(map[string]reply{"t1": {err: ErrLocked}, "t2": {delay: time.Hour}, "t3": {err: geo.ErrUnavailable}})
		if got := faultsAfter(t, r, 58*time.Second); !slices.Equal(got, []string{"t3"}) {
			t.Errorf("within a minute: %q", got)
		}
		if got := faultsAfter(t, r, 6*time.Second); !slices.Equal(got, []string{"t1", "t2", "t3"}) {
			t.Errorf("after a minute: %q", got)
		}
		server.script(nil)
		if got := faultsAfter(t, r, 2*time.Second); !slices.Equal(got, []string{"t2"}) {
			t.Errorf("while only one probe hangs: %q", got)
		}
	})
}

func TestSlowViewIsNoFaultAndIsProbedRarely(t *testing.T) {
	withTables(t, func(t *testing.T, r *Registry, server *scriptedServer, count int) {
		server.script(map[string]reply{"t0": {delay: 25 * time.Second}})
		if got := faultsAfter(t, r, 2*time.Minute); len(got) > 0 {
			t.Errorf("faults: %q", got)
		}
		if probes := server.script(nil); probes["t0"] != 1 || probes["t1"] != 12 {
			t.Errorf("%d probes of the view, and %d of a table", probes["t0"], probes["t1"])
		}
		if work := r.TakeProbeWork(); work != time.Duration(12*(count-1))*time.Millisecond {
			t.Errorf("the tables have worked for %v", work)
		}
	})
}

func TestSilentServerIsOneOutage(t *testing.T) {
	withTables(t, func(t *testing.T, r *Registry, server *scriptedServer, count int) {
		server.script(map[string]reply{"*": {5 * time.Second, errors.Join(ErrUnreachable, ErrTimeout)}})
		if got := faultsAfter(t, r, 70*time.Second); len(got) != count {
			t.Errorf("%d of %d layers have a fault", len(got), count)
		}
	})
}

// I25
func TestUnchangedLayersKeepTheirSourceAndHealth(t *testing.T) {
	withTables(t, func(t *testing.T, r *Registry, server *scriptedServer, count int) {
		broken := map[string]reply{"t1": {err: geo.ErrUnavailable}}
		server.script(broken)
		faultsAfter(t, r, 2*time.Second)
		server.script(broken)
		for _, table := range []string{"", "other"} {
			next := tablesModel(count)
			next.Services[0].Layers[0].Table = table
			next.Services[0].Layers[1].Private = true
			c, problems := r.Build(t.Context(), BuildInput{Environment: "production", Model: next, Checks: Strict, OnlyChanged: true})
			if c == nil {
				t.Fatal(problems)
			}
			r.Swap("production", c)
			results, _ := r.ProbeLayers(t.Context(), "production", ProbeStaged)
			if results[1].Reason == "" || results[1].PassedAtStaging || !results[2].OK {
				t.Errorf("%+v", results[:3])
			}
		}
		if probes := server.script(nil); len(probes) != 1 || probes["t0"] != 2 || server.opens != 1 {
			t.Errorf("%d opens, and the probes %v", server.opens, probes)
		}
	})
}

// I25
func TestLaggingRegistryComparesWithTheActiveModel(t *testing.T) {
	withTables(t, func(t *testing.T, r *Registry, server *scriptedServer, count int) {
		server.script(map[string]reply{"*": {err: geo.ErrUnavailable}})
		c, problems := r.Build(t.Context(), BuildInput{
			Environment: "production", Model: tablesModel(count + 1), Active: tablesModel(count + 1), Checks: Strict, OnlyChanged: true,
		})
		if c == nil {
			t.Fatal(problems)
		}
		c.Release()
	})
}
