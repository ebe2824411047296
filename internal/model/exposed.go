package model

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/exposure"
	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

// Exposures warns of data that is public although the configuration suggests otherwise, the most serious first: each
// private layer whose columns and rows are all public in another layer of the model, then the same between it and the
// models of other environments. It names no private layer of another environment. The model may be nil.
func (m *Model) Exposures(others ...*Model) []Problem {
	if m == nil {
		return nil
	}
	var found []Problem
	layers := LayersByID(m)
	var own []exposure.Grant
	if len(others) > 0 || m.FirstPrivateLayer() != nil { // else nothing is private
		own = m.Grants()
	}
	warn := func(code, layer, format string, args ...any) {
		if len(found) < MaxProblems {
			found = append(found, Problem{Position: layers[Fold(layer)].Pos, Severity: Warning, Code: code, Message: fmt.Sprintf(format, args...)})
		}
	}
	for _, p := range exposure.Exposed(own, own) {
		warn(CodeExposed, p.Private.Layer, "layer %s is private, but the same data are public as layer %s", p.Private.Layer, p.Public.Layer)
	}
	// A private preview shows nothing to the public, and says nothing about which data are confidential.
	others = slices.DeleteFunc(slices.Clone(others), (*Model).isPrivatePreview)
	foreign := make([][]exposure.Grant, len(others))
	for i, other := range others {
		foreign[i] = other.Grants()
		if m.Settings.Ogc.Private && m.isPrivatePreview() {
			continue
		}
		for _, p := range exposure.Exposed(own, foreign[i]) {
			warn(CodeExposed, p.Private.Layer, "layer %s is private, but the same data are public in %s as layer %s", p.Private.Layer, other.Environment, p.Public.Layer)
		}
	}
	for i, other := range others {
		if m.isPrivatePreview() {
			break
		}
		for _, p := range exposure.Exposed(foreign[i], own) {
			warn(CodeExposed, p.Public.Layer, "layer %s is public, but the same data are private in %s", p.Public.Layer, other.Environment)
		}
	}
	return slices.Compact(found)
}

// isPrivatePreview reports whether the model is of a known preview that is private as a whole, or of any environment that is
// private by default.
func (m *Model) isPrivatePreview() bool {
	if m.Settings.Ogc.Private {
		return envname.IsPreview(m.Environment)
	}
	return !envname.IsProduction(m.Environment) && !m.Settings.HasAccess()
}

// WithSharedAccess returns the model of another environment as it becomes with the commit of next, as far as the layers
// in common files tell: the commit changes their access in both environments.
func (m *Model) WithSharedAccess(next *Model) *Model {
	later := LayersByID(next)
	return m.MapLayers(func(l *Layer) {
		same := later[Fold(l.ID)]
		if same == nil || same.Pos.File != l.Pos.File || !strings.HasPrefix(l.Pos.File, CommonFolder) {
			return
		}
		switch {
		case strings.HasPrefix(same.AccessFile, CommonFolder):
			l.Private = true
		case strings.HasPrefix(l.AccessFile, CommonFolder) && !same.Private:
			l.Private = m.Settings.Ogc.Private
		}
	})
}
