package registry

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// probesPerLane is how many quick layers of one server are probed in the background at once, and how many slow ones.
const probesPerLane = 2

// probeWait is how long ProbeAll waits for them. API clients try another node after three seconds.
const probeWait = 1500 * time.Millisecond

// runningProbes tracks the background probes.
type runningProbes struct {
	// byLayer has their cancel functions, by *Layer.
	byLayer sync.Map
	// work is the time that quick, successful probes have taken, in nanoseconds.
	work atomic.Int64
}

// TakeProbeWork returns how long background probes have kept databases busy since the last call, so that the caller can
// pace them. It leaves out failing and slow layers, which must not delay the probes of others.
func (r *Registry) TakeProbeWork() time.Duration { return time.Duration(r.probes.work.Swap(0)) }

func (p *runningProbes) cancelAll() {
	for _, cancel := range p.byLayer.Range {
		cancel.(context.CancelFunc)()
	}
}

// probeInBackground starts a probe of a layer unless one is running, and returns a channel that is closed when it
// finishes. The probe holds the catalog. It continues if the catalog is replaced, because on a busy branch a slow layer
// would otherwise never get a result.
func (r *Registry) probeInBackground(ctx context.Context, c *Catalog, l *Layer) <-chan struct{} {
	done, claimed := l.health.claim()
	if !claimed {
		return done
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	r.probes.byLayer.Store(l, cancel)
	c.users.Add(1) // the caller holds the catalog, so it has not drained
	go func() {
		defer c.Release()
		defer l.health.unclaim()
		defer r.probes.byLayer.Delete(l)
		defer cancel()
		c.probe(ctx, l)
	}()
	return done
}

// probe waits for the layer's turn, and probes it. An unreachable server is recorded for all its layers at once, so that
// it is one outage.
func (c *Catalog) probe(ctx context.Context, l *Layer) {
	previous, took := l.health.latest()
	release, err := l.binding.probes.acquire(ctx, took >= slowProbe)
	if err != nil {
		return
	}
	defer release()
	if finished, _ := l.health.latest(); finished.After(previous) {
		return
	}
	result := l.checkIn(ctx, forProbe, new(inspection))
	if took := time.Since(result.started); result.reason() == "" && took < slowProbe {
		l.binding.registry.probes.work.Add(int64(took))
	}
	if !errors.Is(result.err, ErrUnreachable) {
		l.health.record(result)
		return
	}
	for _, affected := range c.layers {
		if affected.binding == l.binding {
			affected.health.record(result)
		}
	}
}

// waitForAll waits for background probes, but not for slow ones.
func waitForAll(ctx context.Context, probes []<-chan struct{}) {
	ctx, cancel := context.WithTimeout(ctx, probeWait)
	defer cancel()
	for _, done := range probes {
		select {
		case <-done:
		case <-ctx.Done():
			return
		}
	}
}
