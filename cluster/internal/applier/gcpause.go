package applier

import (
	"runtime/debug"
	"sync"
)

// gcPause turns garbage collection off while anybody wants that. The setting belongs to the process. If two callers
// switched collection off and each restored the earlier value, the second one would restore "off".
type gcPause struct {
	mu      sync.Mutex
	holders int
	// percent is the earlier value.
	percent int
}

var processGC gcPause

// begin turns collection off until as many have ended their pause as have begun one.
func (p *gcPause) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holders++
	if p.holders == 1 {
		p.percent = debug.SetGCPercent(-1)
	}
}

func (p *gcPause) end() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.holders--
	if p.holders == 0 {
		debug.SetGCPercent(p.percent)
	}
}
