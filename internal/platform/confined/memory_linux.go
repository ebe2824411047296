package confined

import (
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	memoryCheckPause = 10 * time.Millisecond
	// memoryHeadroom is how far the kernel's limit is above twice ours. The kernel counts writable address space, which
	// the Go runtime maps before it uses it, and a runtime that gets no memory crashes. The kernel's limit therefore
	// only stops what grows faster than our check notices.
	memoryHeadroom = 256 << 20
	// maxOOMScore is OOM_SCORE_ADJ_MAX of proc(5).
	maxOOMScore = "1000"
)

// Watchdog owns the goroutine that watches this process's memory.
type Watchdog struct{ done chan struct{} }

// Wait returns when the context of LimitMemory has ended and nothing is watched any more.
func (w Watchdog) Wait() { <-w.done }

// LimitMemory limits the resident memory of this process in three ways. From four fifths of the limit on, the garbage
// collector works harder. A check every few milliseconds ends the process beyond the limit. The kernel refuses memory
// to a process that grows faster than that.
//
// It also makes this process the first victim of the OOM killer, so that the node survives if their cgroup is full.
func LimitMemory(ctx context.Context, bytes int64) Watchdog {
	debug.SetMemoryLimit(bytes / 5 * 4)
	_ = unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}) // a dump would hold the secrets
	// Raising the score needs no privilege. Where /proc is read-only, the kernel kills the largest process.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte(maxOOMScore), 0)
	w := Watchdog{done: make(chan struct{})}
	if underRace {
		close(w.done)
		return w
	}
	ceiling := uint64(2*bytes + memoryHeadroom)
	_ = unix.Setrlimit(unix.RLIMIT_DATA, &unix.Rlimit{Cur: ceiling, Max: ceiling})
	go func() {
		defer close(w.done)
		tick := time.NewTicker(memoryCheckPause)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			if residentBytes() > bytes {
				os.Exit(ExitMemory)
			}
		}
	}()
	return w
}

// residentBytes returns the memory that this process has in use; 0 if that cannot be read. Mapped files do not count,
// because the kernel takes their pages back when it needs them.
func residentBytes() int64 {
	text, err := os.ReadFile("/proc/self/statm")
	if err != nil {
		return 0
	}
	var size, resident, mapped int64
	if _, err := fmt.Sscan(string(text), &size, &resident, &mapped); err != nil {
		return 0
	}
	return (resident - mapped) * int64(os.Getpagesize())
}

// attributes put a child into a process group of its own, to be killed as a whole, and
// let it die with its parent.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
