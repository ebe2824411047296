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
	// Unknown says that the probe ended before the source answered. OK is false then, but says nothing about the layer.
	Unknown bool
}

// Probe repeats the staging checks on what an environment serves. It returns one result for each layer, in their order, or
// false if the environment serves nothing. Each source has to answer within the open timeout, so that one that hangs does
// not prevent the results of the others.
func (r *Registry) Probe(ctx context.Context, environment string) ([]ProbeResult, bool) {
	current, release, ok := r.Current(environment)
	if !ok {
		return nil, false
	}
	defer release()
	checks := r.checkLayers(ctx, current, current.layers, r.config.OpenTimeout)
	results := make([]ProbeResult, len(checks))
	for i, check := range checks {
		reason := check.reason()
		results[i] = ProbeResult{
			Layer: check.layer.definition.ID, Source: check.layer.definition.DataSource,
			OK: reason == "", PassedAtStaging: current.checks == Strict && !check.layer.unchecked, Reason: reason, Damaged: check.damagedFeatures(), Unknown: check.cut,
		}
	}
	return results, true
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
