//go:build system && slow

package main

import (
	"context"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// A new default of the product can break a benchmark. Most share the clusters and repositories of these, which run once
// and at a small size. Their figures are not judged.
func TestBenchmarksRunToTheirEnd(t *testing.T) {
	const hangLimit = 4 * time.Minute
	all := measurements()
	for _, name := range []string{"backups", "busy-table", "captures", "cost-environments", "environments", "isolation", "parcels10", "webhook"} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
			defer cancel()
			b := &bench{
				results: &results{}, program: harness.Binary(t),
				rounds: 1, rows: 20_000, bulkMegabytes: 5, parcelMegabytes: 1,
			}
			chosen := all[slices.IndexFunc(all, func(m measurement) bool { return m.name == name })]
			if err := b.runIn(ctx, t.TempDir(), chosen.run); err != nil {
				t.Fatal(err)
			}
			if len(b.figures) == 0 {
				t.Error("nothing was measured")
			}
		})
	}
}
