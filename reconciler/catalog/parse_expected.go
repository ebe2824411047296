package catalog

import (
	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// expectedChanges validates the list of codes. The key needs no dialect, because ignoring it only makes plans more cautious.
func (p *parser) expectedChanges(v value, l *model.Layer) {
	l.Extra = v.store(l.Extra)
	if p.problems.dialect < format.DialectChecks || v.kind() == kindNull {
		return
	}
	known := model.SignCodesIn(p.problems.dialect)
	for element := range v.elements() {
		code := p.word(element, "sign", known)
		if since := model.SignDialect(code); since > format.DialectChecks { // the first dialect that reads the key refuses later codes
			element.needDialect(since, "the sign "+code)
		}
	}
}
