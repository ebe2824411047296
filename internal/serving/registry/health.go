package registry

import (
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// stallLimit is how long locks and timeouts must last to become a fault.
	stallLimit = time.Minute
	// slowProbe is the duration from which a probe counts as slow.
	slowProbe = time.Second
	// A slow layer that works is not probed again for restFactor times the probe's duration, up to maxRest.
	restFactor = 20
	maxRest    = 5 * time.Minute
)

// layerHealth has the outcome of a layer's latest probe.
type layerHealth struct {
	mu       sync.Mutex
	findings []geo.Finding
	err      error
	// finished is zero until the first probe.
	started, finished time.Time
	// stalledSince is the start of an unbroken series of locks and timeouts, or zero.
	stalledSince time.Time
	// faulty means that the layer fails, and not because of a recent stall.
	faulty bool
	// running is closed when the background probe finishes. It is nil if there is none.
	running chan struct{}
}

// record stores a result, unless its probe was cancelled or has been overtaken by a later one.
func (h *layerHealth) record(check layerCheck) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if check.cut || check.started.Before(h.started) {
		return
	}
	h.started = check.started
	h.finished = time.Now()
	if !isStall(check.err) {
		h.findings = check.findings
		h.err = check.err
		h.stalledSince = time.Time{}
		h.faulty = check.reason() != ""
		return
	}
	h.err = check.err
	if h.stalledSince.IsZero() {
		h.stalledSince = check.started
	}
	if h.finished.Sub(h.stalledSince) >= stallLimit {
		h.faulty = true
	}
}

// result returns the latest outcome. Its positions are those of the given layer.
func (h *layerHealth) result(l *Layer) ProbeResult {
	h.mu.Lock()
	defer h.mu.Unlock()
	check := layerCheck{layer: l, findings: h.findings, err: h.err}
	r := ProbeResult{
		Layer: l.definition.ID, Source: l.definition.DataSource, Remote: l.Remote(),
		Reason: check.reason(), Damaged: check.damagedFeatures(), Stalled: isStall(h.err),
	}
	r.Unknown = h.finished.IsZero() || (r.Stalled && !h.faulty)
	r.OK = r.Reason == "" && !r.Unknown
	return r
}

// failing reports whether the latest probe failed, for whatever reason.
func (h *layerHealth) failing() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.faulty || h.err != nil
}

// latest returns when the latest probe finished, and how long it took.
func (h *layerHealth) latest() (finished time.Time, took time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.finished, h.finished.Sub(h.started)
}

// resting reports whether the layer works, and is too slow to be probed again so soon.
func (h *layerHealth) resting() bool {
	finished, took := h.latest()
	return took >= slowProbe && time.Since(finished) < min(restFactor*took, maxRest) && !h.failing()
}

// claim returns a channel that is closed when the layer's background probe finishes. If claimed is true, the caller must
// run that probe, and then call unclaim.
func (h *layerHealth) claim() (done <-chan struct{}, claimed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running != nil {
		return h.running, false
	}
	h.running = make(chan struct{})
	return h.running, true
}

func (h *layerHealth) unclaim() {
	h.mu.Lock()
	defer h.mu.Unlock()
	close(h.running)
	h.running = nil
}
