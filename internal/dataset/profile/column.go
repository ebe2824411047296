// Package profile summarizes the values of a column, so that a person can judge whether it may be published.
//
// The tests for email addresses and phone numbers are heuristics. They can point out a value, but a count of zero
// does not show that a column has none.
package profile

import (
	"encoding/json"
	"strings"
)

// Limits of a Summary.
const (
	maxDistinct     = 1000 // distinct values are counted up to this number
	maxExamples     = 5    // in each list of examples
	maxExampleRunes = 80   // a longer example is cut, and the cut is marked with an ellipsis
)

// Summary describes the values of a column. It does not depend on the order of the rows.
type Summary struct {
	Rows   int64 // with or without a value
	Values int64 // rows whose value is neither null nor blank
	// Distinct is the number of distinct values. If there are more than maxDistinct, it is maxDistinct,
	// and MoreDistinct is set.
	Distinct     int
	MoreDistinct bool
	Examples     []string // distinct values from the whole column, sorted
	Emails       Matches  // values that contain an email address
	Phones       Matches  // values that contain a phone number
}

// Matches describes the values that contain a kind of contact detail.
type Matches struct {
	Count    int64    // rows
	Examples []string // sorted; a long value is cut so that the match stays visible
}

// Column accumulates the values of one column in about 20 KiB, however many there are.
// The zero value is ready to use. It is not safe for concurrent use.
type Column struct {
	Detector Detector

	rows     int64
	values   int64
	distinct map[uint64]struct{} // hashes; a collision among a thousand of them is negligible
	examples sample
	emails   matches
	phones   matches
}

type matches struct {
	count    int64
	examples sample
}

// AddJSON adds the value of one row, encoded as JSON. Empty input counts as null.
func (c *Column) AddJSON(encoded []byte) {
	text := strings.TrimSpace(string(encoded))
	switch {
	case text == "" || text == "null":
		c.rows++
	case text[0] == '"':
		c.AddText(unquote(text))
	case text[0] == '{' || text[0] == '[' || c.Detector.phoneColumn:
		c.AddText(text)
	default:
		c.addScalar(text)
	}
}

// unquote decodes a JSON string. It returns invalid input as it is.
func unquote(quoted string) string {
	if !strings.Contains(quoted, `\`) {
		return strings.TrimSuffix(quoted[1:], `"`)
	}
	var text string
	if err := json.Unmarshal([]byte(quoted), &text); err != nil {
		return quoted
	}
	return text
}

// AddText adds the value of one row. White space around it is ignored. The column keeps no reference to text.
func (c *Column) AddText(text string) {
	text = strings.TrimSpace(text)
	if text == "" {
		c.rows++
		return
	}
	hash := c.addScalar(text)
	if at := indexEmail(text); at >= 0 {
		c.emails.count++
		c.emails.examples.offer(hash, text, at)
	}
	if at := c.Detector.indexPhone(text); at >= 0 {
		c.phones.count++
		c.phones.examples.offer(hash, text, at)
	}
}

// addScalar counts a value without searching it, and returns its hash.
func (c *Column) addScalar(text string) uint64 {
	c.rows++
	c.values++
	hash := hashOf(text)
	if c.distinct == nil {
		c.distinct = map[uint64]struct{}{}
	}
	if len(c.distinct) <= maxDistinct {
		c.distinct[hash] = struct{}{}
	}
	c.examples.offer(hash, text, 0)
	return hash
}

// Summary describes the values that were added so far.
func (c *Column) Summary() Summary {
	return Summary{
		Rows:         c.rows,
		Values:       c.values,
		Distinct:     min(len(c.distinct), maxDistinct),
		MoreDistinct: len(c.distinct) > maxDistinct,
		Examples:     c.examples.texts(),
		Emails:       Matches{Count: c.emails.count, Examples: c.emails.examples.texts()},
		Phones:       Matches{Count: c.phones.count, Examples: c.phones.examples.texts()},
	}
}
