package changelimit

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// Set has the limits that apply to a layer at the same time. An empty Set limits nothing.
//
// A rollback cannot merge two Limits into one, because a count and a percentage are each the stricter one for some sizes.
type Set []Limits

// With returns the union of two sets.
func (s Set) With(more ...Limits) Set {
	for _, limits := range more {
		if !slices.ContainsFunc(s, limits.Equal) {
			s = append(slices.Clip(s), limits)
		}
	}
	return s
}

// ForFeed applies Limits.ForFeed to each element.
func (s Set) ForFeed() (feed Set) {
	for _, limits := range s {
		feed = append(feed, limits.ForFeed())
	}
	return feed
}

// all reports whether s is not empty, and `meets` returns true for each of its elements.
func (s Set) all(meets func(Limits) bool) bool {
	return len(s) > 0 && !slices.ContainsFunc(s, func(l Limits) bool { return !meets(l) })
}

// StatesRemoved reports whether s is not empty, and each of its elements sets Removed or Bounds.
func (s Set) StatesRemoved() bool {
	return s.all(func(l Limits) bool { return l.Removed != "" || l.Bounds != nil })
}

// StatesMoved is StatesRemoved for moved.
func (s Set) StatesMoved() bool {
	return s.all(func(l Limits) bool { return l.Moved != "" || l.Bounds != nil })
}

// StatesBounds reports whether s is not empty, and each of its elements sets Bounds.
func (s Set) StatesBounds() bool {
	return s.all(func(l Limits) bool { return l.Bounds != nil })
}

// ReplacesLossRule reports whether s exempts the layer from the default rule that a load has the risk High if it removes
// more than half of the features. A removedFeaturesRisk that the policy sets explicitly still applies.
//
// Limits of 0.8.0 exempt nothing. Whoever wrote `removed: any` then relied on that rule, and the stored policy does not
// tell whether it stated the rule. The exemption therefore needs a deployment, whose plan reports it.
func (s Set) ReplacesLossRule() bool {
	return s.StatesRemoved() && s.all(func(l Limits) bool { return l.Dialect >= dialects.OneLossRule })
}

// Boxes returns the distinct bounding boxes of the bounds in s.
func (s Set) Boxes() (boxes []Box) {
	for _, limits := range s {
		if limits.Bounds != nil && !slices.Contains(boxes, limits.Bounds.Box) {
			boxes = append(boxes, limits.Bounds.Box)
		}
	}
	return boxes
}

// Raises says in words what next allows that s does not. Both have at least one element.
func (s Set) Raises(next Set) (raised []string) {
	for _, limits := range s {
		keeps := func(candidate Limits) bool { return len(limits.Raises(candidate)) == 0 }
		if slices.ContainsFunc(next, keeps) {
			continue
		}
		for _, text := range limits.Raises(next[0]) {
			if !slices.Contains(raised, text) {
				raised = append(raised, text)
			}
		}
	}
	return raised
}

// Entry returns the line with which the replicated state records the limits of a layer. The state machine treats it as
// opaque.
func Entry(layerID string, limits Limits) string {
	text, _ := json.Marshal(limits) // the parser refuses numbers that JSON lacks
	return strings.ToLower(layerID) + " " + string(text)
}

// ByLayer reads the lines of Entry, and returns their limits by the layer's id in lower case.
func ByLayer(entries string) map[string]Set {
	found := map[string]Set{}
	for line := range strings.Lines(entries) {
		id, text, _ := strings.Cut(line, " ")
		var limits Limits
		if json.Unmarshal([]byte(text), &limits) != nil {
			limits = Limits{Dialect: NewestRules} // fail closed, with the defaults
		}
		found[id] = found[id].With(limits)
	}
	return found
}
