package parser

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// described returns the properties that are kept without a warning, by their folded names. They are comments for people or
// editors, and promise nothing about what is served.
func described(dialect model.Dialect) map[string]bool {
	known := map[string]bool{}
	for name := range strings.FieldsSeq(`$schema $comment editable folderid folders itemtype maxlength nullable precision scale
		servicetype storagetype`) {
		known[name] = true
	}
	if dialect < dialects.DatasetInfo {
		for name := range formerlySilent() {
			known[name] = true
		}
	}
	return known
}

// formerlySilent returns the properties that earlier dialects accept anywhere without a warning, each with the reason why it
// has no effect. The parser reads some of them in their proper places.
func formerlySilent() map[string]string {
	return map[string]string{
		"abstract":     "write the text as description",
		"alias":        "only a property has an alias, and the key is written in lower case",
		"catalog":      "only the top of metadata.json has this key",
		"contact":      "only the catalog, a service or a layer has a contact",
		"crs":          "only a layer has a list crs",
		"displayfield": "the page of a feature is named after its first string",
		"keywords":     "only a layer has keywords, and the key is written in lower case",
		"license":      "only the catalog, a service or a layer has a licence",
		"links":        "only the catalog, a service or a layer has links",
		"maxscale":     "limit tiles with maxZoom",
		"minscale":     "limit tiles with minZoom",
		"thumbnail":    "the portal draws thumbnails from the data",
	}
}

// inert returns the properties of Honua.Server that have no effect here, each with the reason.
func inert() map[string]string {
	reasons := map[string]string{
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
	maps.Copy(reasons, formerlySilent())
	return reasons
}

// effectless is a property without effect: its first place, and how often it occurs.
type effectless struct {
	first       model.Problem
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
	p.noteEffectless(v, reason)
	return v.store(extra)
}

// noteEffectless counts a property without effect, unless it is empty.
func (p *parser) noteEffectless(v value, reason string) {
	if v.kind() == kindNull || (v.kind() >= kindArray && v.node().next == v.at+1) {
		return
	}
	key := strings.ToLower(v.name()) + " " + reason
	seen := p.effectless[key]
	if seen == nil {
		seen = &effectless{first: model.Problem{
			Position: v.doc.position(v.doc.nodes[v.key()].start), Field: v.path(), Severity: model.Warning, Code: model.CodeNoEffect,
			Message: "has no effect: " + reason,
		}}
		p.effectless[key] = seen
	}
	seen.occurrences++
}

// ignoreOthers warns of the members of an object that are neither read nor comments.
func (p *parser) ignoreOthers(v value, read ...string) {
	if !p.describesDatasets() || v.kind() != kindObject {
		return
	}
	for written, member := range v.members() {
		name := model.Fold(string(written))
		reportedElsewhere := v.parent.parent == nil && hidingAdvice(name, string(member.raw())) != "" // see checkCatalog
		if model.Spelled(name, read) == "" && !p.described[name] && !reportedElsewhere {
			p.noteEffectless(member, "the keys that are read here are "+strings.Join(read, ", "))
		}
	}
}

// keepLabel stores keywords or an alias, which Layer.Keywords and Property.Alias decode. It warns of a value that they cannot.
func keepLabel(v value, extra map[string]json.RawMessage, wanted kind) map[string]json.RawMessage {
	if v.kind() == kindNull || !isUsable(v, wanted) || wanted != kindArray {
		return v.store(extra)
	}
	for keyword := range v.elements() {
		if keyword.kind() != kindString {
			keyword.warn(model.CodeNoEffect, "all keywords are left out: each must be %s%s", kindString, keyword.quoteHint(kindString))
		}
	}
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
