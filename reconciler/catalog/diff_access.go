package catalog

import (
	"slices"
	"strings"
)

// The changes of access.
const (
	changePublic      = "made public"
	changePrivate     = "made private"
	changePrivateData = "publishes private data"
)

// Restricted returns the model as an environment with restrictions serves it: the layers that they keep private are private.
// A plan that begins with it knows all restrictions. The model may be nil.
func (m *Model) Restricted(restrictions []string) *Model {
	if len(restrictions) == 0 {
		return m
	}
	restricted := *orEmpty(m)
	kept := restricted.KeptPrivate(restrictions)
	restricted.InForce = restrictions
	restricted.Services = slices.Clone(restricted.Services)
	for i := range restricted.Services {
		layers := slices.Clone(restricted.Services[i].Layers)
		for j := range layers {
			if _, found := kept[layers[j].ID]; found {
				layers[j].Private = true
			}
		}
		restricted.Services[i].Layers = layers
	}
	return &restricted
}

// disclosures returns the public layers of a model whose id, file or table was served only privately before, each with the
// words for the plan.
func disclosures(before, after *Model) map[*Layer]string {
	restricted := indexRestrictions(slices.Concat(before.Restrictions(), before.InForce))
	if len(restricted) == 0 {
		return nil
	}
	found := map[*Layer]string{}
	for layer, keys := range after.layerKeys() {
		i := slices.IndexFunc(keys, func(key string) bool { _, is := restricted[key]; return is })
		switch {
		case layer.Private || i < 0:
		case strings.HasPrefix(keys[i], keyLayer):
			found[layer] = "the layer was private, and becomes public"
		default:
			found[layer] = "publishes a file or table that was served only privately"
		}
	}
	return found
}

// accessChanges compares who may read a layer. disclosure is its entry in the result of disclosures.
func accessChanges(old, next *Layer, disclosure string) []fieldChange {
	switch {
	case old.Private && !next.Private:
		return []fieldChange{{field: "access", rule: changePublic, detail: disclosure, before: accessPrivate, after: accessPublic}}
	case !old.Private && next.Private:
		return []fieldChange{{field: "access", rule: changePrivate, before: accessPublic, after: accessPrivate}}
	case disclosure != "":
		return []fieldChange{{field: "access", rule: changePrivateData, detail: disclosure}}
	}
	return nil
}

// access adds a change of the access of a service. Its layers have the risk.
func (l *fieldList) access(old, next bool) {
	if old != next {
		*l = append(*l, fieldChange{field: "access", rule: "access", before: accessText(old), after: accessText(next)})
	}
}

// addedLayer adds a new layer, and says who may read it.
func (d *differ) addedLayer(s subject, layer *Layer, disclosure string) {
	words := []string{disclosure, s.detail}
	if layer.Private {
		words[0] = accessPrivate
	}
	s.detail = strings.Trim(strings.Join(words, "; "), "; ")
	d.added(s)
	if disclosure != "" {
		d.judge(s, changePrivateData, disclosure)
	}
}
