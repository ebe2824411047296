package profile

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	minPhoneDigits = 7
	maxPhoneDigits = 17 // the 15 of E.164, after the prefix 00
	maxGroups      = 8
	maxGapRunes    = 3 // between two groups of digits, as in ") -"

	fullWidthLead = 0xef // the first byte of a full-width character in UTF-8
)

// phoneLabels are the endings of words that announce a phone number.
var phoneLabels = []string{"tel", "tél", "phone", "fon", "foon", "fono", "fax", "mobil", "mobile", "handy", "call"}

// groupings are the lengths of the groups in national numbers that have no trunk prefix 0.
var groupings = []struct {
	lengths    []int
	spacesOnly bool // with other separators, it is more often a date or a parcel number
}{
	{[]int{3, 3, 4}, false},    // North America, Italy
	{[]int{1, 3, 3, 4}, false}, // North America
	{[]int{3, 4, 4}, true},     // China
	{[]int{3, 2, 2, 2}, true},  // Spain
	{[]int{2, 3, 2, 2}, true},  // Poland
	{[]int{2, 2, 2, 2}, true},  // Denmark, Norway
}

// indexPhone returns the byte offset of the first phone number in text, or -1.
func (d Detector) indexPhone(text string) int {
	if whole, fraction, _ := strings.Cut(text, "."); d.phoneColumn && strings.Trim(fraction, "0") == "" {
		text = whole // a column of floating-point numbers has 2025550100.0
	}
	if d.idColumn && !d.phoneColumn && strings.Trim(strings.TrimSpace(text), "0123456789") == "" {
		return -1
	}
	if strings.IndexByte(text, fullWidthLead) < 0 {
		return d.indexNarrowPhone(text)
	}
	narrow := strings.Map(toNarrow, text)
	at := d.indexNarrowPhone(narrow)
	if at < 0 {
		return -1
	}
	offset := 0
	for range narrow[:at] { // both texts have the same number of runes
		_, size := utf8.DecodeRuneInString(text[offset:])
		offset += size
	}
	return offset
}

// toNarrow maps the full-width forms of East Asian texts to ASCII.
func toNarrow(r rune) rune {
	if '！' <= r && r <= '～' {
		return r - '！' + '!'
	}
	return r
}

// indexNarrowPhone takes linear time, because it looks at a bounded number of bytes from each offset.
func (d Detector) indexNarrowPhone(text string) int {
	for at := 0; at+minPhoneDigits <= len(text); at++ {
		c := text[at]
		mayStart := isDigit(c) || c == '+' || c == '('
		if mayStart && !continuesToken(text[:at]) && d.startsWithPhone(text[at:], text[:at], false) {
			return at
		}
	}
	return -1
}

// continuesToken reports whether a number after this text is a part of a word, a decimal, a time, a path or an id.
func continuesToken(before string) bool {
	last := byteAt(before, len(before)-1)
	previous := byteAt(before, len(before)-2)
	switch last {
	case '.', ',', ':':
		return isDigit(previous)
	case '-', '/', '_', '=':
		return isAlphanumeric(previous)
	}
	return isAlphanumeric(last) && previous != '\\' // \n in nested JSON ends a word
}

// candidate is a sequence of groups of digits.
type candidate struct {
	plus     bool // it begins with +
	areaCode bool // its first group is in parentheses
	ordinals bool // a dot is followed by another separator, as in 06./07.
	groups   [maxGroups]string
	count    int // of groups
	digits   int
	// The gaps between groups, by their separator.
	dots, slashes, hyphens int
}

// startsWithPhone tries each prefix of the groups that text begins with, because another number may follow.
// isSecond means that the text follows a phone number and a slash.
func (d Detector) startsWithPhone(text, before string, isSecond bool) bool {
	var c candidate
	text, c.areaCode = strings.CutPrefix(text, "(")
	text, c.plus = strings.CutPrefix(text, "+")
	for c.count < maxGroups {
		length := 0
		for length <= maxPhoneDigits && isDigit(byteAt(text, length)) {
			length++
		}
		c.digits += length
		if length == 0 || c.digits > maxPhoneDigits {
			return false
		}
		c.groups[c.count] = text[:length]
		c.count++
		text = text[length:]
		if c.count == 1 {
			c.areaCode = c.areaCode && byteAt(text, 0) == ')'
		}
		if c.digits >= minPhoneDigits && d.endsNumber(&c, text, before, isSecond) {
			return true
		}
		text = c.skipGap(text)
	}
	return false
}

// endsNumber reports whether a candidate is a phone number that is complete before the text `after`. A slash before more
// digits continues a path or an id, unless a second phone number follows it. What follows that one does not matter.
func (d Detector) endsNumber(c *candidate, after, before string, isSecond bool) bool {
	if endsToken(after) {
		return d.isPhone(c, before)
	}
	next, hasSlash := strings.CutPrefix(after, "/")
	return hasSlash && d.isPhone(c, before) && (isSecond || d.startsWithPhone(next, before, true))
}

// endsToken reports whether a number before this text is complete.
func endsToken(after string) bool {
	next := byteAt(after, 0)
	switch next {
	case '.', ':', '/':
		return !isDigit(byteAt(after, 1))
	case '-', '_': // as in a UUID
		return !isAlphanumeric(byteAt(after, 1))
	case 'x': // an extension
		return true
	}
	return !isAlphanumeric(next)
}

// skipGap counts and skips the separators at the start of text.
func (c *candidate) skipGap(text string) string {
	for range maxGapRunes {
		r, size := utf8.DecodeRuneInString(text)
		switch r {
		case '.':
			c.dots++
			c.ordinals = c.ordinals || !isDigit(byteAt(text, 1))
		case '/':
			c.slashes++
		case '-', '\u2010', '\u2011', '\u2013':
			c.hyphens++
		case ' ', '\u00a0', '\u2009', '\u202f', '(', ')':
		default:
			return text
		}
		text = text[size:]
	}
	return text
}

func (d Detector) isPhone(c *candidate, before string) bool {
	first := c.groups[0]
	// Dots separate all groups or none. Otherwise they are decimal points.
	hasDecimals := c.dots > 0 && (c.count < 3 || c.dots < c.count-1)
	switch {
	case hasDecimals || c.slashes > 1 || c.startsWithDate():
		return false
	case endsWithLabel(before):
		return true
	case d.phoneColumn:
		return c.count > 1 || strings.Trim(first, first[:1]) != "" // 9999999 stands for no number
	case c.plus:
		return first[0] != '0' && c.digits >= 8
	case c.isCompactDate() || c.listsDays() || c.listsTimes():
		return false
	case strings.HasPrefix(first, "00"):
		return c.count > 1 && len(first) > 2 && first[2] != '0' && c.digits >= 12
	case first[0] == '0':
		return c.isNational() || c.isLongMobile()
	case c.areaCode:
		return (len(first) == 2 || len(first) == 3) && c.digits >= 9 && c.digits <= 11
	}
	return c.hasKnownGrouping()
}

// isNational judges a number that begins with the trunk prefix 0.
func (c *candidate) isNational() bool {
	if c.count == 1 {
		return c.digits == 10 || c.digits == 11
	}
	if c.hasLengths(5, 1, 4) { // rural Japan
		return true
	}
	for _, group := range c.groups[:c.count-1] { // the last may be an extension
		if len(group) < 2 {
			return false
		}
	}
	isPostcode := c.hyphens == 1 && c.hasLengths(5, 4) // ZIP+4
	isParcel := c.hasLengths(3, 3, 3) || (len(c.groups[1]) > 2 && strings.HasPrefix(c.groups[1], "00"))
	return c.digits >= 9 && c.digits <= 13 && len(c.groups[0]) <= 6 && !isPostcode && !isParcel
}

// isLongMobile recognizes ungrouped mobile numbers of more than eleven digits. It needs their prefixes, because product
// codes and census tracts are as long.
func (c *candidate) isLongMobile() bool {
	if c.count > 1 || c.digits < 12 {
		return false
	}
	switch c.groups[0][:3] {
	case "015", "016", "017": // Germany
		return c.digits == 12
	case "081", "082", "083", "085", "087", "088", "089": // Indonesia
		return c.digits <= 13
	}
	return false
}

func (c *candidate) hasKnownGrouping() bool {
	spacesOnly := c.dots+c.slashes+c.hyphens == 0
	for _, g := range groupings {
		if c.hasLengths(g.lengths...) && (spacesOnly || !g.spacesOnly) {
			return true
		}
	}
	return false
}

func (c *candidate) hasLengths(lengths ...int) bool {
	return slices.EqualFunc(c.groups[:c.count], lengths, func(group string, n int) bool { return len(group) == n })
}

func (c *candidate) startsWithDate() bool {
	if c.plus || c.count < 3 || len(c.groups[1]) > 2 {
		return false
	}
	return (isYear(c.groups[0]) && len(c.groups[2]) <= 2) || (len(c.groups[0]) <= 2 && isYear(c.groups[2]))
}

// isCompactDate recognizes 0607203019, which is a day and a month in either order, a year and an hour.
func (c *candidate) isCompactDate() bool {
	digits := c.groups[0]
	if c.count > 1 || len(digits) != 10 || !isYear(digits[4:8]) {
		return false
	}
	_, err := time.Parse("0102200615", digits) // with a leading zero, a day is also a valid month
	return err == nil
}

// listsDays recognizes 06./07.07.30 and 06-07-07-2030.
func (c *candidate) listsDays() bool {
	long := slices.IndexFunc(c.groups[:c.count], func(group string) bool { return len(group) > 2 })
	return (long < 0 && c.ordinals) || (long >= 2 && isYear(c.groups[long]))
}

// listsTimes recognizes 0900 1230 1500.
func (c *candidate) listsTimes() bool {
	isNoTime := func(group string) bool { return len(group) != 4 || group > "2400" || group[2] > '5' }
	return !slices.ContainsFunc(c.groups[:c.count], isNoTime)
}

func isYear(digits string) bool {
	return len(digits) == 4 && (digits[:2] == "19" || digits[:2] == "20")
}

// endsWithLabel reports whether text ends like `Tel.: ` or `"phone":"`.
func endsWithLabel(text string) bool {
	const window = 16
	text = strings.TrimRight(text[max(0, len(text)-window):], ` .:"`)
	for _, label := range phoneLabels {
		start := len(text) - len(label)
		if start < 0 || !strings.EqualFold(text[start:], label) {
			continue
		}
		if label != "tel" || !isAlphanumeric(byteAt(text, start-1)) { // not "hotel"
			return true
		}
	}
	return false
}

// byteAt returns 0 outside of text.
func byteAt(text string, i int) byte {
	if i < 0 || i >= len(text) {
		return 0
	}
	return text[i]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isAlphanumeric knows only ASCII, because some scripts put no space between a word and a number.
func isAlphanumeric(c byte) bool {
	return isDigit(c) || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}
