package profile

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
)

// Detector finds contact details in the values of one column. The zero value is for a column whose name says nothing.
type Detector struct {
	// phoneColumn means that the column is named like a phone number, so that a plausible length is evidence enough.
	phoneColumn bool
	// idColumn means that the column is named like an id or a code, so that a cell of nothing but digits is one.
	idColumn bool
}

// DetectorFor returns the detector for a column.
func DetectorFor(column string) Detector {
	return Detector{phoneColumn: columnname.SuggestsPhone(column), idColumn: columnname.SuggestsID(column)}
}

// Searches reports whether the column can have contact details if it has this one of model.PropertyTypes.
func (d Detector) Searches(propertyType string) bool {
	isNumeric := propertyType == "integer" || propertyType == "number"
	return propertyType == "string" || propertyType == "json" || (isNumeric && d.phoneColumn)
}

// HasContactDetails reports whether a value, encoded as JSON, contains an email address or a phone number. It rules out
// most values without copying them.
func (d Detector) HasContactDetails(encoded []byte) bool {
	isText := len(encoded) > 0 && (encoded[0] == '"' || encoded[0] == '{' || encoded[0] == '[')
	if (!isText && !d.phoneColumn) || !MayHaveContactDetails(encoded) {
		return false
	}
	text := string(encoded)
	if text[0] == '"' {
		text = unquote(text)
	}
	return indexEmail(text) >= 0 || d.indexPhone(text) >= 0
}

// MayHaveContactDetails is a cheap prefilter. It looks for an @ or enough digits for a phone number, and for full-width
// characters and \u escapes, which could encode either.
func MayHaveContactDetails(encoded []byte) bool {
	digits := 0
	for _, c := range encoded {
		if c == '@' || c == fullWidthLead {
			return true
		}
		if isDigit(c) {
			digits++
		}
	}
	return digits >= minPhoneDigits || bytes.Contains(encoded, []byte(`\u`))
}
