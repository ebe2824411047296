package failover

import "sync"

// detector tracks the inbound raft connections of each process, and this node's verdict about its leader.
type detector struct {
	// disconnected is signalled when the last connection of a process closes.
	disconnected chan struct{}

	mu   sync.Mutex
	open map[string]int
	// lost is the leader that this node found to have exited, or the zero value.
	lost Leader
	// changed is closed and replaced when a leader is found lost.
	changed chan struct{}
}

func newDetector() *detector {
	return &detector{disconnected: make(chan struct{}, 1), open: map[string]int{}, changed: make(chan struct{})}
}

// opened counts a connection. It revokes a verdict about that process, which evidently runs.
func (d *detector) opened(process string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open[process]++
	if d.lost.Process == process {
		d.lost = Leader{}
	}
}

func (d *detector) closed(process string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.open[process]--
	if d.open[process] > 0 {
		return
	}
	delete(d.open, process)
	select {
	case d.disconnected <- struct{}{}:
	default:
	}
}

func (d *detector) connected(process string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.open[process] > 0
}

// declareLost records the verdict, unless the leader has connected again in the meantime.
func (d *detector) declareLost(leader Leader) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.open[leader.Process] > 0 {
		return false
	}
	d.lost = leader
	close(d.changed)
	d.changed = make(chan struct{})
	return true
}

// isLost reports whether the verdict is about this leader. The channel is closed at the next verdict.
func (d *detector) isLost(leader Leader) (bool, <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lost == leader, d.changed
}
