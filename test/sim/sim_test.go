package sim

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

var (
	seeds   = flag.Int("seeds", 2000, "how many seeds TestSeeds runs, from -from on")
	from    = flag.Uint64("from", 1, "the first seed of TestSeeds")
	oneSeed = flag.Uint64("seed", 0, "the one seed that TestSeeds runs, with its trace")
	workers = flag.Int("workers", runtime.GOMAXPROCS(0), "how many seeds run at once")
)

// Every promise holds in every run, and every cluster comes to rest in step
// with its repository.
func TestSeeds(t *testing.T) {
	library := newLibrary(t)
	if *oneSeed != 0 {
		seed.LogCommand(t)
		r := Run(t.Context(), library, Config{Seed: *oneSeed, Traced: true})
		for _, line := range r.Trace {
			fmt.Println(line)
		}
		if r.Violation != nil {
			t.Fatal(r.Violation)
		}
		return
	}
	b := &bulk{library: library, counts: map[string]int{}}
	b.next.Store(*from)
	var group sync.WaitGroup
	for range *workers {
		group.Go(func() { b.work(t) })
	}
	wait.DoneWithin(t, wait.Limit+time.Duration(*seeds)*time.Second, group.Wait)
	for _, what := range slices.Sorted(maps.Keys(b.counts)) {
		t.Logf("%-40s %d", what, b.counts[what])
	}
}

// bulk runs many seeds on all cores.
type bulk struct {
	library *Library
	next    atomic.Uint64

	mu     sync.Mutex
	counts map[string]int
}

func (b *bulk) work(t *testing.T) {
	for !t.Failed() {
		config := Config{Seed: b.next.Add(1) - 1}
		if config.Seed >= *from+uint64(seed.Count(*seeds)) {
			return
		}
		r := Run(t.Context(), b.library, config)
		b.add(r)
		if r.Violation != nil {
			seed.LogCommand(t, fmt.Sprint("-seed=", config.Seed), "-v")
			t.Error(Shrink(t.Context(), b.library, r, config))
		}
	}
}

func (b *bulk) add(r Report) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counts["runs"]++
	b.counts["steps"] += r.Steps
	b.counts["committed"] += r.Committed
	for what, n := range r.Counts {
		b.counts[what] += n
	}
}

// The same seed does the same things, line by line, whether it is traced or
// not.
func TestSameSeedSameTrace(t *testing.T) {
	seed.LogCommand(t)
	library := newLibrary(t)
	for seed := uint64(1); seed <= 8; seed++ {
		first := Run(t.Context(), library, Config{Seed: seed, Traced: true})
		again := Run(t.Context(), newLibrary(t), Config{Seed: seed, Traced: true})
		if first.TraceHash != again.TraceHash {
			for i := range first.Trace {
				if i >= len(again.Trace) || first.Trace[i] != again.Trace[i] {
					t.Fatalf("seed %d differs in line %d:\n%s\n%s", seed, i, first.Trace[i], again.Trace[min(i, len(again.Trace)-1)])
				}
			}
			t.Fatalf("seed %d has two traces", seed)
		}
		if silent := Run(t.Context(), library, Config{Seed: seed}); silent.Steps != first.Steps || silent.Committed != first.Committed {
			t.Fatalf("seed %d takes %d steps untraced and %d traced", seed, silent.Steps, first.Steps)
		}
		if first.Violation != nil {
			t.Fatal(first.String())
		}
	}
}

func TestMain(m *testing.M) {
	flag.Parse()
	// A run lasts only milliseconds, and none of its memory is needed
	// afterwards. So it is faster to collect garbage rarely.
	debug.SetGCPercent(2000)
	os.Exit(m.Run())
}

func newLibrary(t testing.TB) *Library {
	t.Helper()
	library, err := NewLibrary()
	if err != nil {
		t.Fatal(err)
	}
	return library
}
