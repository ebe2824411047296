package parser

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// expectedChanges validates the list of codes. The key needs no dialect, because ignoring it only makes plans more cautious.
func (p *parser) expectedChanges(v value, l *model.Layer) {
	l.Extra = v.store(l.Extra)
	if p.problems.dialect < dialects.Checks || v.kind() == kindNull {
		return
	}
	known := model.SignCodesIn(p.problems.dialect)
	for element := range v.elements() {
		if p.problems.dialect >= dialects.ContactDetails && expectsContactDetails(element) {
			continue
		}
		code := p.word(element, "sign", known)
		if since := model.SignDialect(code); since > dialects.Checks { // the first dialect that reads the key refuses later codes
			element.needDialect(since, "the sign "+code)
		}
	}
}

// expectsContactDetails reports whether v, an element of expectedChanges, allows contact details in a column, as
// "contact-details:phone" does. If so, it also validates the element.
func expectsContactDetails(v value) bool {
	if v.kind() != kindString {
		return false
	}
	column, isContact := model.ContactColumn(v.text())
	if !isContact {
		return false
	}
	if column == "" {
		v.fail(model.CodeInvalid, "must name the column in which contact details are allowed, as in %q", model.ContactEntry("phone"))
	}
	v.needDialect(dialects.ContactDetails, "the sign "+model.SignContactDetails)
	return true
}

func expectedChangesSchema() Schema {
	codes := slices.DeleteFunc(model.SignCodes(), func(code string) bool { return code == model.SignContactDetails })
	return listOf(Schema{"anyOf": []any{Schema{"enum": codes}, Schema{"type": "string", "pattern": "^" + model.ContactEntry(".")}}})
}
