package xlsx

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/orisano/gosax"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
)

// mask is what a section of a number format shows instead of the value: nothing for ;;; and a word for "secret".
type mask struct{ text string }

// maskOf returns nil if a section shows the value.
func maskOf(section string) *mask {
	var text strings.Builder
	hasLiteral := false
	for _, token := range formatToken().FindAllString(section, -1) {
		switch token[0] {
		case '[':
			continue
		case '"':
			text.WriteString(strings.Trim(token, `"`))
		case '\\':
			text.WriteString(token[1:])
		case '_', '*': // alignment
		default:
			if strings.ContainsAny(strings.ToLower(token), "0#?@abcdefghijklmnopqrstuvwxyz") { // a placeholder, or a keyword in any language
				return nil
			}
			text.WriteString(token)
		}
		hasLiteral = true
	}
	if section != "" && !hasLiteral { // a colour or a condition alone implies General
		return nil
	}
	return &mask{text: strings.TrimSpace(text.String())}
}

// hasMask reports whether a format hides some values.
func (f cellFormat) hasMask() bool {
	return f.textMask != nil || slices.ContainsFunc(f.sections, func(s section) bool { return s.mask != nil })
}

// maskOfCell returns the mask for a cell with a stored value, or nil. Errors are always shown.
func (r *rowParser) maskOfCell(c cellHeader, stored []byte) *mask {
	format := r.book.formatOf(c.style)
	if !r.book.appliesMasks || !format.hasMask() {
		return nil
	}
	switch c.kind {
	case numberValue:
		number, _ := strconv.ParseFloat(string(bytes.TrimSpace(stored)), 64) // convert reports the error
		return format.sectionFor(number).mask
	case isoValue: // dates are positive numbers
		return format.sectionFor(1).mask
	case errorValue:
		return nil
	}
	return format.textMask
}

// applyMask returns what Excel shows instead of a cell's text.
func (r *rowParser) applyMask(m *mask, column int, text []byte) ([]byte, csvfile.CellType) {
	if !isFilled(text) {
		return nil, csvfile.UntypedCell
	}
	if r.area.HasColumn(column) {
		r.masked++
	}
	return []byte(m.text), csvfile.TextCell
}

// noteConditions reads the current element, which has conditional formats or extensions, to its end.
func (s *sheet) noteConditions(e *elements) {
	for depth := e.depth; e.within(depth); {
		for name, value := range e.eachAttribute {
			switch {
			case e.is("cfRule") && string(name) == "dxfId":
				s.hasConditionalMask = s.hasConditionalMask || s.book.conditionalMasks[integer(value)]
			case e.is("numFmt") && string(name) == "formatCode": // a rule in an extension has its format inline
				code, err := gosax.Unescape(bytes.Clone(value))
				isUnreadable := err != nil || len(code) > maxFormatBytes
				s.hasConditionalMask = s.hasConditionalMask || isUnreadable || parseFormat(string(code)).hasMask()
			}
		}
	}
}

// reportMasks warns of the values that formats hide. It fails if that depends on a formula, because none is evaluated.
func (s *sheet) reportMasks(warn func(reader.Warning)) error {
	if s.hasConditionalMask && s.book.appliesMasks {
		return fmt.Errorf("sheet %.100q has a conditional format that can hide values, such as ;;; does; delete that rule, or publish a copy without those values", s.name)
	}
	if s.masked > 0 {
		warn(reader.Warning{
			Code: "masked_values", Count: s.masked,
			Message: fmt.Sprintf("number formats hide %s, beginning with row %d; only what Excel shows is read",
				english.Plural(s.masked, "value", "values"), s.firstMaskedRow),
		})
	}
	return nil
}
