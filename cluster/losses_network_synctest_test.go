package cluster

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// lateBytes is the state of the network's delays.
type lateBytes struct {
	mu sync.Mutex
	// until is when the last delayed write arrives.
	until time.Time
	// snapshotUntil is when the content of the last delayed snapshot arrives, and requestUntil the last delayed request for one.
	snapshotUntil, requestUntil time.Time
}

// remaining returns how long some bytes are still late.
func (l *lateBytes) remaining() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(0, time.Until(l.until))
}

// snapshotInTransit reports whether a node has the request to install a snapshot, and waits for its content.
func (l *lateBytes) snapshotInTransit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().After(l.requestUntil) && time.Now().Before(l.snapshotUntil)
}

// requestInTransit reports whether a request to install a snapshot is late.
func (l *lateBytes) requestInTransit() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return time.Now().Before(l.requestUntil)
}

func (r *lossRun) awaitLateBytes() { r.sleep(r.late.remaining()) }

func (r *lossRun) changeWeather() {
	r.calm()
	if r.profile.lossy && r.chance(0.4) {
		lag := r.between(time.Millisecond, 8*time.Millisecond)
		if r.profile.encrypted {
			lag = 0 // see newProfile
		}
		r.note("packets are lost and repeated, and writes take up to %v", lag)
		r.net.SetWeather(memnet.Weather{Random: rand.New(rand.NewPCG(r.random.Uint64(), 1)), Lag: lag, Reset: 0.002, Loss: 0.05, Repeat: 0.05})
	}
	if r.profile.late && r.chance(0.7) {
		r.delayWrites()
	}
}

func (r *lossRun) delayWrites() {
	random := rand.New(rand.NewPCG(r.random.Uint64(), 2))
	r.net.SetDelay(func(w memnet.Write) time.Duration { return r.delay(random, w) })
	r.delaying = true
}

func (r *lossRun) endDelays() {
	r.net.SetDelay(nil)
	r.delaying = false
}

// delay makes a few writes late, half of them beyond the five seconds for which Raft waits.
func (r *lossRun) delay(random *rand.Rand, w memnet.Write) time.Duration {
	kind, probability := classifyWrite(w)
	if random.Float64() >= probability {
		return 0
	}
	delay := time.Duration(100+random.IntN(1400)) * time.Millisecond
	if random.IntN(2) == 0 || kind == snapshotRequest {
		delay = time.Duration(5100+random.IntN(5000)) * time.Millisecond
	}
	r.note("%s from %s to %s, port %s, is %v late", kind, w.From, w.To, w.Port, delay)
	arrival := time.Now().Add(delay)
	r.late.mu.Lock()
	defer r.late.mu.Unlock()
	if arrival.After(r.late.until) {
		r.late.until = arrival
	}
	switch kind {
	case snapshotContent:
		r.late.snapshotUntil = arrival
	case snapshotRequest:
		r.late.requestUntil = arrival
	}
	return delay
}

const (
	snapshotRequest = "the request to install a snapshot"
	snapshotContent = "the content of a snapshot"
)

// classifyWrite returns the kind of a write, and the probability that it is late. Rare kinds get a higher one, so that
// every kind is late in most runs. With TLS, only the size is known.
func classifyWrite(w memnet.Write) (kind string, probability float64) {
	const (
		raftPort           = "7701"
		installSnapshotRPC = 2
		mtu                = 1400
	)
	raftRequest := w.Port == raftPort && !w.Response
	switch {
	case raftRequest && bytes.HasPrefix(w.Data, []byte("HONUASNP")):
		return snapshotContent, 0.8
	case raftRequest && len(w.Data) > 1 && w.Data[0] == installSnapshotRPC:
		return snapshotRequest, 0.4
	case raftRequest && len(w.Data) > mtu:
		return "a large request", 0.05
	case w.Response:
		return "a response", 0.0005
	}
	return "a request", 0.001
}
