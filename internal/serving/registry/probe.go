package registry

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// ProbeResult is the result of a probe for one layer.
type ProbeResult struct {
	Layer  string
	Source string
	OK     bool
	// PassedAtStaging says that the same check passed when the catalog was built, so that a failure is new. It is false for
	// a catalog that was built without live checks.
	PassedAtStaging bool
	Reason          string // why OK is false
	// Damaged names features that are served without their geometry, or is empty if none is known. They do not make OK
	// false.
	Damaged string
	// Unknown says that no probe has finished yet, or that the layer has been Stalled for less than a minute. OK is false
	// then, but the layer has no fault.
	Unknown bool
	// Stalled says that the latest probe met a lock or a timeout.
	Stalled bool
	// Remote says that the layer reads a database server.
	Remote bool
}

// ProbeScope selects the layers that are probed.
type ProbeScope int

const (
	// ProbeAll selects every layer.
	ProbeAll ProbeScope = iota
	// ProbeDue leaves out the slow layers that worked a short time ago.
	ProbeDue
	// ProbeFailing selects the layers that failed their latest probe.
	ProbeFailing
	// ProbeStaged selects the layers that were checked at staging.
	ProbeStaged
	// ProbeNone only returns the latest results.
	ProbeNone
)

func (s ProbeScope) selects(c *Catalog, l *Layer) bool {
	switch s {
	case ProbeAll:
		return true
	case ProbeDue:
		return !l.Remote() || !l.health.resting()
	case ProbeFailing:
		return l.Failing() && !l.Committed() // a file of the repository must be repaired first
	case ProbeStaged:
		return c.checks == Strict && !l.unchecked
	default:
		return false
	}
}

// Probe is ProbeLayers for all layers.
func (r *Registry) Probe(ctx context.Context, environment string) ([]ProbeResult, bool) {
	return r.ProbeLayers(ctx, environment, ProbeAll)
}

// ProbeLayers repeats the staging checks on some layers of an environment. It returns the latest result of every layer, in
// their order, or false if the environment serves nothing. Each layer has its own deadline.
//
// Except for ProbeStaged, databases are probed in the background. ProbeAll waits for them briefly, and
// the other scopes do not wait, so a later call has their results.
func (r *Registry) ProbeLayers(ctx context.Context, environment string, scope ProbeScope) ([]ProbeResult, bool) {
	current, release, ok := r.Current(environment)
	if !ok {
		return nil, false
	}
	defer release()
	var foreground []*Layer
	var background []<-chan struct{}
	for _, layer := range current.layers {
		switch {
		case !scope.selects(current, layer):
		case layer.Remote() && scope != ProbeStaged:
			background = append(background, r.probeInBackground(ctx, current, layer))
		default:
			foreground = append(foreground, layer)
		}
	}
	for _, check := range r.checkLayers(ctx, foreground, forProbe) {
		check.layer.health.record(check)
	}
	if scope == ProbeAll {
		waitForAll(ctx, background)
	}
	results := make([]ProbeResult, len(current.layers))
	for i, layer := range current.layers {
		results[i] = layer.health.result(layer)
		results[i].PassedAtStaging = ProbeStaged.selects(current, layer)
	}
	return results, true
}

// Failing reports whether the layer's latest probe failed, also because of a lock or a timeout.
func (l *Layer) Failing() bool { return l.health.failing() }

// Check compares the layer with its live source. It does not wait for locks, and does not affect the layer's health.
func (l *Layer) Check(ctx context.Context) ([]geo.Finding, error) {
	result := l.checkIn(ctx, forProbe, new(inspection))
	return result.findings, result.err
}

// damagedFeatures names the features that the source cannot show completely. Those of a committed file were in the plan, and
// nothing has happened to them since.
func (c layerCheck) damagedFeatures() string {
	if isCommitted(&c.layer.binding.spec) {
		return ""
	}
	for _, finding := range c.findings {
		if finding.Code == geo.CodeFeature {
			return c.layer.withPosition(finding)
		}
	}
	return ""
}

// withPosition returns the text of a finding with the layer's position in the configuration.
func (l *Layer) withPosition(finding geo.Finding) string {
	problem := l.problem(finding)
	if problem.File == "" {
		return problem.Message
	}
	return problem.Message + " (" + problem.Position.String() + ")"
}

// reason returns the first error. Warnings do not count, because they did not prevent staging either.
func (c layerCheck) reason() string {
	if c.err != nil {
		return c.err.Error()
	}
	for _, finding := range c.findings {
		if !finding.Warning {
			return c.layer.withPosition(finding)
		}
	}
	return ""
}
