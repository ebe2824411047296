package support

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Process describes one process of this program.
type Process struct {
	PID        int      `json:"pid"`
	Arguments  []string `json:"arguments"`
	Started    string   `json:"started"`
	Now        string   `json:"now"`
	System     string   `json:"system"`
	Go         string   `json:"go"`
	CPUs       int      `json:"cpus"`
	MaxProcs   int      `json:"maxProcs"`
	Goroutines int      `json:"goroutines"`
	// Descriptors is the number of open files, or -1 if the system does not tell.
	Descriptors int    `json:"descriptors"`
	HeapBytes   uint64 `json:"heapBytes"`
	SystemBytes uint64 `json:"systemBytes"`
	Collections uint32 `json:"collections"`
	PauseMs     uint64 `json:"pauseMs"`
}

// ThisProcess describes the process that calls it, which began at the time
// started.
func ThisProcess(started, now time.Time) Process {
	var memory runtime.MemStats
	runtime.ReadMemStats(&memory)
	return Process{
		PID: os.Getpid(), Arguments: os.Args, Started: started.UTC().Format(time.RFC3339), Now: now.UTC().Format(time.RFC3339Nano),
		System: runtime.GOOS + "/" + runtime.GOARCH, Go: runtime.Version(), CPUs: runtime.NumCPU(), MaxProcs: runtime.GOMAXPROCS(0),
		Goroutines: runtime.NumGoroutine(), Descriptors: descriptors(),
		HeapBytes: memory.HeapAlloc, SystemBytes: memory.Sys, Collections: memory.NumGC, PauseMs: memory.PauseTotalNs / 1e6,
	}
}

func descriptors() int {
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return -1
	}
	return len(open)
}

// Goroutines returns the stacks of all goroutines. They show addresses and
// numbers, and no texts.
func Goroutines(name string) File { return profile(name, "goroutine", 2) }

// Heap returns a profile of memory for `go tool pprof`. It says where memory
// was allocated, and not what is in it.
func Heap(name string) File { return profile(name, "heap", 0) }

const (
	// CPUProfileName is the name of the file that CPU returns.
	CPUProfileName = "cpu.pprof"
	// MaxCPUProfile is the longest time for which a node profiles its CPU.
	MaxCPUProfile = time.Minute
)

// CPU profiles this process for a time, or until ctx ends. The profile is for `go tool pprof`. It says which functions
// ran, and not with which data.
func CPU(ctx context.Context, length time.Duration) File {
	var content bytes.Buffer
	if err := pprof.StartCPUProfile(&content); err != nil {
		return File{Name: CPUProfileName, Err: err}
	}
	clock.Sleep(ctx, length)
	pprof.StopCPUProfile()
	return Text(CPUProfileName, content.Bytes())
}

func profile(name, which string, detail int) File {
	found := pprof.Lookup(which)
	if found == nil {
		return File{Name: name, Err: fmt.Errorf("this build has no profile %q", which)}
	}
	var content bytes.Buffer
	if err := found.WriteTo(&content, detail); err != nil {
		return File{Name: name, Err: err}
	}
	return Text(name, content.Bytes())
}
