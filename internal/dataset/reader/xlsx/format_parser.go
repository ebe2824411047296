package xlsx

import (
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/nfp"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// parseFormat reads a format code (ECMA-376, part 1, 18.8.31).
func parseFormat(code string) (f cellFormat) {
	sections := splitSections(code)
	if at := slices.IndexFunc(sections, showsText); at >= 0 {
		sections = sections[:at]
	} else if len(sections) > textSection {
		f.textMask = maskOf(sections[textSection])
		sections = sections[:textSection]
	}
	showsNumbers := false
	var exact []int // the sections for a single number
	for i, source := range sections {
		s, showsFractions := parseSection(tokensOf(source))
		f.showsFractions = f.showsFractions || showsFractions
		if !s.hasDate && !s.hasTime {
			s.mask = maskOf(source)
		}
		showsNumbers = showsNumbers || s.mask == nil
		isForZero := i == 2 && s.applies == nil && !strings.ContainsAny(sections[0]+sections[1], "<=>")
		if isForZero || strings.Contains(source, "[=") {
			exact = append(exact, i)
		}
		switch {
		case s.applies != nil, i == len(sections)-1:
		case i == 1:
			s.applies = comparison("<", 0)
		case len(sections) == 2:
			s.applies = comparison(">=", 0)
		default:
			s.applies = comparison(">", 0)
		}
		f.sections = append(f.sections, s)
	}
	if showsNumbers { // a blank or a dash for zero, as accountants write it, hides nothing
		for _, i := range exact {
			f.sections[i].mask = nil
		}
	}
	return f
}

// formatToken matches one token of a format: a literal in quotes or after a backslash, a space as wide as a character, a
// fill, a colour or locale in brackets, a word, or one character.
var formatToken = lazyregexp.New(`(?is)"[^"]*"|[\\_*].|\[[^\]]*\]|general|am/pm|e[+-]|.`)

// textSection is the position of the section for text, unless an earlier one has the placeholder @.
const textSection = 3

// splitSections returns the sections of a format, also the empty ones. An empty format is General, and has none.
func splitSections(code string) (sections []string) {
	if code == "" {
		return nil
	}
	begin := 0
	for _, token := range formatToken().FindAllStringIndex(code, -1) {
		if code[token[0]] == ';' {
			sections = append(sections, code[begin:token[0]])
			begin = token[1]
		}
	}
	return append(sections, code[begin:])
}

func showsText(section string) bool {
	return slices.Contains(formatToken().FindAllString(section, -1), "@")
}

// tokensOf parses one section.
func tokensOf(section string) []nfp.Token {
	parser := nfp.NumberFormatParser()
	parsed := parser.Parse(simplify(section))
	if len(parsed) == 0 {
		return nil
	}
	return parsed[0].Items
}

// simplified matches what simplify rewrites, and the escapes and brackets that it must not look into.
var simplified = lazyregexp.New(`(?s)"[^"]*"|[\\_*].|\[[^\]]*\]|[eE]-[0#]|[0#?]/[\d#?]`)

// simplify rewrites the parts of a format that nfp misreads. It looks for placeholders inside quotes, and knows only one
// way to write an exponent or a fraction.
func simplify(code string) string {
	return simplified().ReplaceAllStringFunc(code, func(part string) string {
		switch part[0] {
		case '\\', '[':
			return part
		case '_', '*': // spaces for alignment
			return ""
		case 'e', 'E':
			return "E+0"
		case '"':
			var escaped strings.Builder
			for _, r := range part[1 : len(part)-1] {
				escaped.WriteString(`\` + string(r))
			}
			return escaped.String()
		}
		return "?/?"
	})
}

// parseSection also reports whether the section shows the fractions of a number.
func parseSection(tokens []nfp.Token) (s section, showsFractions bool) {
	var code []rune
	var letters string // of the dates and times
	isQuantity := false
	for _, token := range tokens {
		switch token.TType {
		case nfp.TokenTypeCondition:
			operand, _ := strconv.ParseFloat(token.Parts[1].Token.TValue, 64) // Excel saves no other
			s.applies = comparison(token.Parts[0].Token.TValue, operand)
		case nfp.TokenTypeElapsedDateTimes:
			s.isDuration = true
		case nfp.TokenTypeDateTimes:
			if !slices.ContainsFunc(code, isPlaceholder) { // after digits it is a unit that lacks its quotes, as in 0 m
				letters += dateLetter(token.TValue)
			}
		case nfp.TokenTypeZeroPlaceHolder, nfp.TokenTypeHashPlaceHolder, nfp.TokenTypeDigitalPlaceHolder:
			for _, r := range token.TValue {
				code = append(code, placeholderOf(r))
			}
		case nfp.TokenTypeLiteral:
			code = append(code, []rune(token.TValue)...)
		case nfp.TokenTypeDecimalPoint, nfp.TokenTypePercent, nfp.TokenTypeFraction, nfp.TokenTypeExponential:
			showsFractions = true
		case nfp.TokenTypeThousandsSeparator, nfp.TokenTypeGeneral:
			isQuantity = true
		case nfp.TokenTypeCurrencyLanguage:
			isQuantity = isQuantity || !strings.HasPrefix(token.TValue, "[$-")
		}
	}
	s.hasTime = s.isDuration || strings.ContainsAny(letters, "hs")
	// Without hours or seconds, m is the month. The letter e is the year of an era, and a is the day of the week.
	s.hasDate = strings.ContainsAny(letters, "ydea") || (strings.Contains(letters, "m") && !s.hasTime)
	if s.hasDate || s.hasTime {
		return s, false
	}
	if !showsFractions && !isQuantity && isCode(code) {
		s.code = code
	}
	s.hemisphere = hemisphereOf(code)
	return s, showsFractions
}

// dateLetter returns the letter of a token such as yyyy, in lower case. AM/PM counts as hours.
func dateLetter(token string) string {
	if strings.Contains(token, "/") {
		return "h"
	}
	return strings.ToLower(token[:min(len(token), 1)])
}

func placeholderOf(r rune) rune {
	switch r {
	case '0':
		return zeroDigit
	case '#', '?':
		return optionalDigit
	}
	return r
}

func isPlaceholder(r rune) bool { return r == zeroDigit || r == optionalDigit }

// isCode reports whether placeholders pad with zeros, or have other separators between them than those of thousands.
func isCode(code []rune) bool {
	first := slices.IndexFunc(code, isPlaceholder)
	last := len(code) - 1
	for last > first && !isPlaceholder(code[last]) {
		last--
	}
	return first >= 0 && slices.ContainsFunc(code[first:last], func(r rune) bool {
		return r != optionalDigit && !strings.ContainsRune(" \u00a0\u202f.,'’", r)
	})
}

// hemisphereOf returns the letter if it is all that a section shows beside the degrees, or else 0.
func hemisphereOf(code []rune) byte {
	literal := slices.DeleteFunc(slices.Clone(code), func(r rune) bool { return isPlaceholder(r) || strings.ContainsRune(" °º", r) })
	if len(literal) == 1 && strings.ContainsRune("NSEW", literal[0]) {
		return byte(literal[0])
	}
	return 0
}

// comparison returns the test of a condition such as [<=999].
func comparison(operator string, operand float64) func(float64) bool {
	orLess := strings.Contains(operator, "<")
	orEqual := strings.Contains(operator, "=")
	orGreater := strings.Contains(operator, ">")
	return func(v float64) bool {
		return (orLess && v < operand) || (orEqual && v == operand) || (orGreater && v > operand)
	}
}
