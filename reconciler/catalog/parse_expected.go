package catalog

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/format"
)

const expectedChangesKey = "expectedChanges"

// ExpectedChanges returns the signs of a broken export that are normal for the layer, as sorted codes of SignCodes.
//
// The key stays in Extra in every dialect, as in the releases that do not know it. So it takes effect before format 5 is
// enabled, and changes no digest that a gate compares.
func (l *Layer) ExpectedChanges() (codes []string) {
	for name, raw := range l.Extra {
		if !isExpectedChanges(name) {
			continue
		}
		var listed []any
		_ = json.Unmarshal(raw, &listed) // a version of an earlier dialect may have anything here
		for _, item := range listed {
			text, _ := item.(string)
			if code := spelled(text, SignCodes()); code != "" {
				codes = append(codes, code)
			}
		}
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

func isExpectedChanges(name string) bool { return strings.EqualFold(name, expectedChangesKey) }

// unknown returns the properties of the layer that this version does not know.
func (l *Layer) unknown() map[string]json.RawMessage {
	extra := maps.Clone(l.Extra)
	maps.DeleteFunc(extra, func(name string, _ json.RawMessage) bool { return isExpectedChanges(name) })
	return extra
}

// expectedChanges validates the list of codes. The key needs no dialect, because ignoring it only makes plans more cautious.
func (p *parser) expectedChanges(v value, l *Layer) {
	l.Extra = v.store(l.Extra)
	if p.problems.dialect < format.DialectChecks || v.kind() == kindNull {
		return
	}
	known := signCodesIn(p.problems.dialect)
	for element := range v.elements() {
		code := p.word(element, "sign", known)
		for _, sign := range knownSigns {
			if sign.code == code && sign.since > format.DialectChecks { // the first dialect that reads the key refuses later codes
				element.needDialect(sign.since, "the sign "+code)
			}
		}
	}
}
