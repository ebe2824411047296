package profile

import "bytes"

// HasContactDetails reports whether a value, encoded as JSON, contains an email address or a phone number. It uses the
// same detection rules as [Column]. It rules out most values without copying them.
func HasContactDetails(encoded []byte) bool {
	isText := len(encoded) > 0 && (encoded[0] == '"' || encoded[0] == '{' || encoded[0] == '[')
	if !isText || !mayHaveContactDetails(encoded) {
		return false
	}
	text := string(encoded)
	if text[0] == '"' {
		text = unquote(text)
	}
	return indexEmail(text) >= 0 || indexPhone(text) >= 0
}

// mayHaveContactDetails is a cheap prefilter. It looks for an @ or enough digits for a phone number, and for full-width
// characters and \u escapes, which could encode either.
func mayHaveContactDetails(encoded []byte) bool {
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
