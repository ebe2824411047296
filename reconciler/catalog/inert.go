package catalog

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// described returns the properties that are for people or editors. They are kept without a warning.
func described() map[string]bool {
	known := map[string]bool{}
	for name := range strings.FieldsSeq(`$schema $comment abstract alias catalog contact crs displayfield editable folderid folders itemtype keywords
		license links maxlength maxscale minscale nullable precision scale servicetype storagetype thumbnail`) {
		known[name] = true
	}
	return known
}

// inert returns the properties of Honua.Server that have no effect here, each with the reason.
func inert() map[string]string {
	return map[string]string{
		"allowedhosts":   "this server answers under every name",
		"attachments":    "attachments are not served",
		"editing":        "features cannot be changed through this server",
		"iso19115":       "there is no catalogue service",
		"layergroups":    "groups of layers are not served",
		"openrosa":       "forms are not served",
		"rasterdatasets": "raster data is not served",
		"relationships":  "related features are not served",
		"stac":           "there is no STAC catalogue",
		"styles":         "features are served without styles",
	}
}

// effectless is a property without effect: its first place, and how often it occurs.
type effectless struct {
	first       Problem
	occurrences int
}

// keep stores an unknown property with its object, and warns of it. There is only one warning for a property without
// effect, however often it occurs.
func (p *parser) keep(v value, extra map[string]json.RawMessage, known []string) map[string]json.RawMessage {
	if !v.lenient() {
		return v.keep(extra, known)
	}
	name := strings.ToLower(v.name())
	if p.described[name] {
		return v.store(extra)
	}
	reason, found := p.inert[name]
	if !found {
		return v.keep(extra, known)
	}
	if v.kind() == kindNull || (v.kind() >= kindArray && v.node().next == v.at+1) {
		return v.store(extra) // it is empty
	}
	seen := p.effectless[name]
	if seen == nil {
		seen = &effectless{first: Problem{
			Position: v.doc.position(v.doc.nodes[v.key()].start), Field: v.path(), Severity: Warning, Code: CodeNoEffect,
			Message: "has no effect: " + reason,
		}}
		p.effectless[name] = seen
	}
	seen.occurrences++
	return v.store(extra)
}

// reportEffectless adds the warnings that keep collected.
func (p *parser) reportEffectless() {
	for _, name := range slices.Sorted(maps.Keys(p.effectless)) {
		seen := p.effectless[name]
		if seen.occurrences > 1 {
			seen.first.Message += fmt.Sprintf(" (%d places in all)", seen.occurrences)
		}
		p.problems.add(seen.first)
	}
}
