//go:build !race

package console

import (
	"bufio"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestThreeValuesInAMillionRowsAreShownInBoundedMemory(t *testing.T) {
	const rows = 1_000_000
	const maxGrowth = 6 << 20 // less than one hash for each row
	folder := t.TempDir()
	writeSparse(t, filepath.Join(folder, "wells.geojson"), rows, map[int]string{4711: "dry", 500_000: "locked", rows - 1: "sealed"})
	indexes := dataset.NewCache(dataset.Config{Directory: t.TempDir()})
	t.Cleanup(indexes.Close)
	quiet := slog.New(slog.DiscardHandler)
	files, err := indexed.New(indexed.Config{DataDirectory: folder, Indexes: indexes, Logger: quiet})
	if err != nil {
		t.Fatal(err)
	}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: files}, Logger: quiet, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
	})
	if err != nil {
		t.Fatal(err)
	}
	served := wellsModel(wellsFile(), listing("kind"))
	s, path := columnsSite(t, r, served, &builder{registry: r, model: wellsModel(wellsFile(), listing("kind", "note", "key"))})
	current, release, _ := r.Current("production")
	defer release()
	if _, err := current.Layers()[0].Describe(t.Context()); err != nil { // it imports the file
		t.Fatal(err)
	}

	var found gainedColumns
	growth := peakHeapGrowth(t, func() { found = s.gained(path + "wells") })
	if len(found.Columns) != 2 || found.Rows != rows || found.Partial {
		t.Fatalf("%+v", found)
	}
	if note := found.Columns[0]; note.Values != 3 || note.Distinct != 3 || !slices.Equal(note.Examples, []string{"dry", "locked", "sealed"}) {
		t.Errorf("the sparse column is %+v", note)
	}
	if key := found.Columns[1]; key.Values != rows || key.Distinct != 1000 || !key.MoreDistinct {
		t.Errorf("the unique column is %+v", key)
	}
	if growth > maxGrowth {
		t.Errorf("the heap grew by %d bytes", growth)
	}
}

// writeSparse writes features that each have their own key, and of which a few have a note.
func writeSparse(t *testing.T, name string, rows int, notes map[int]string) {
	t.Helper()
	file, err := os.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	w := bufio.NewWriter(file)
	separator := `{"type":"FeatureCollection","features":[`
	for i := range rows {
		fmt.Fprintf(w, `%s{"type":"Feature","geometry":null,"properties":{"key":"k%d"`, separator, i)
		if note := notes[i]; note != "" {
			fmt.Fprintf(w, `,"note":%q`, note)
		}
		separator = "}},"
	}
	fmt.Fprint(w, "}}]}")
	if err := errors.Join(w.Flush(), file.Close()); err != nil {
		t.Fatal(err)
	}
}

// peakHeapGrowth collects garbage all the time while some work runs, and returns by how many bytes the live heap grew.
func peakHeapGrowth(t *testing.T, work func()) int64 {
	t.Helper()
	liveBytes := func() int64 {
		runtime.GC()
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64())
	}
	runtime.GC() // pools survive one collection
	before := liveBytes()
	peak := before
	var done atomic.Bool
	defer done.Store(true) // if the work fails the test
	var watching sync.WaitGroup
	watching.Go(func() {
		for !done.Load() {
			peak = max(peak, liveBytes())
		}
	})
	work()
	done.Store(true)
	wait.Done(t, watching.Wait)
	return peak - before
}
