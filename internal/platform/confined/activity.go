package confined

import (
	"sync"
	"time"
)

// OnActivity calls active after each interval in which the process has used the CPU, until stop is called. Call it after Pipes.
func (p *Process) OnActivity(interval time.Duration, active func()) (stop func()) {
	stopped := make(chan struct{})
	var watcher sync.WaitGroup
	watcher.Go(func() {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		var before time.Duration
		for {
			select {
			case <-stopped:
				return
			case <-ticker.C:
			}
			if used := p.cpuTime(); used > before {
				before = used
				active()
			}
		}
	})
	return func() {
		close(stopped)
		watcher.Wait()
	}
}
