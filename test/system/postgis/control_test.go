//go:build system

package postgis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// occupy starts readers that hold all the connections which a layer's table may have, until the test ends. More of them
// fill the queue.
func occupy(t *testing.T, layer *registry.Layer) {
	t.Helper()
	const (
		connections = 8
		queue       = 1000
	)
	ctx, cancel := context.WithCancel(t.Context())
	var readers sync.WaitGroup
	t.Cleanup(func() {
		cancel()
		wait.Done(t, readers.Wait)
	})
	holding := make(chan struct{}, connections+queue+1)
	results := make(chan error, cap(holding))
	for i := range cap(holding) {
		readers.Go(func() {
			_, err := layer.Query(admission.WithClient(ctx, fmt.Sprint("reader", i)), geo.Query{Limit: 1}, func([]byte) error {
				holding <- struct{}{}
				<-ctx.Done()
				return nil
			})
			results <- err
		})
		if i < connections {
			wait.Receive(t, holding)
		}
	}
	if err := wait.Receive(t, results); !errors.Is(err, registry.ErrBusy) {
		t.Fatalf("the reader beyond the queue: %v", err)
	}
}

// I33: a change of a live layer is planned, staged and verified while none of its readers finishes.
func TestDeploymentDoesNotQueueBehindTheReadersOfItsTable(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "crowded", homesSchema)
	p := newPlanner(t, d.connection(), homesLayer("homes", "homes", listsName))
	occupy(t, p.served.Layers()[0])

	corrected := homesLayer("homes", "homes", listsName, `"filter": "status = 'open'"`)
	if text := planText(t, p.plan(corrected)); !strings.Contains(text, "1,000 rows before") {
		t.Errorf("the plan does not count the rows:\n%s", text)
	}
	staged, problems := p.Registry.Build(t.Context(), registry.BuildInput{
		Environment: "production", Model: parseLayers(t, "${DB}", corrected), Checks: registry.Strict,
	})
	if staged == nil {
		t.Fatalf("staging: %v", problems)
	}
	p.Registry.Swap("production", staged)
	results, _ := p.Registry.ProbeLayers(t.Context(), "production", registry.ProbeStaged)
	if len(results) != 1 || !results[0].OK {
		t.Errorf("verification: %+v", results)
	}
}
