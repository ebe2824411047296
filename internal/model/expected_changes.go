package model

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// The codes of the signs of a broken export. A layer can list them in expectedChanges.
const (
	SignOutliers         = "outliers"           // features newly lie at 0,0 or far outside the old extent
	SignCountDropped     = "count-dropped"      // the layer shrinks
	SignDuplicates       = "duplicates"         // exact copies appear
	SignMostMoved        = "most-moved"         // most features move, or values are shuffled against geometries
	SignGarbledText      = "garbled-text"       // text is read in a wrong encoding, or loses letters
	SignColumnUniform    = "column-uniform"     // a column of mostly distinct values collapses to a few
	SignColumnEmptied    = "column-emptied"     // a column loses many of its values
	SignMostReplaced     = "most-replaced"      // most features are replaced by others
	SignIncomplete       = "incomplete"         // the file says that it lacks features
	SignHiddenRowsAppear = "hidden-rows-appear" // the layer's filter may have stopped matching
	SignNotCompared      = "not-compared"       // the layer exceeds the size limits of the comparison
	SignNewDefects       = "new-defects"        // there are more unreadable positions, short or long rows, or repeated ids
	SignColumnsShifted   = "columns-shifted"    // a column gets the values of another
	SignFormChanged      = "form-changed"       // a new value breaks the form or the range of its column
	SignCellsEmptied     = "cells-emptied"      // a column loses values, but too few for SignColumnEmptied
	// SignDefinitionChanged means that the SQL which decides the rows of a captured table has changed.
	SignDefinitionChanged = "definition-changed"
	// SignContactDetails means that a published column contains email addresses or phone numbers for the first time. To
	// allow them, a layer must name the column in expectedChanges, as in "contact-details:phone".
	SignContactDetails = "contact-details"
)

// knownSign is the code of a sign, and the first dialect in which expectedChanges can list it.
type knownSign struct {
	code  string
	since Dialect
}

// knownSigns is the one list of all signs.
var knownSigns = []knownSign{
	{SignOutliers, dialects.Checks},
	{SignCountDropped, dialects.Checks},
	{SignDuplicates, dialects.Checks},
	{SignMostMoved, dialects.Checks},
	{SignGarbledText, dialects.Checks},
	{SignColumnUniform, dialects.Checks},
	{SignColumnEmptied, dialects.Checks},
	{SignMostReplaced, dialects.Checks},
	{SignIncomplete, dialects.Checks},
	{SignHiddenRowsAppear, dialects.Checks},
	{SignNotCompared, dialects.Checks},
	{SignNewDefects, dialects.Defects},
	{SignColumnsShifted, dialects.Defects},
	{SignFormChanged, dialects.ValueSigns},
	{SignCellsEmptied, dialects.ValueSigns},
	{SignDefinitionChanged, dialects.ChangeLimits},
	{SignContactDetails, dialects.ContactDetails},
}

// GuardsPrivateData reports whether `code` names a warning that private data may be published, as SignContactDetails
// does. A plan never suggests adding such a code to expectedChanges, because that would silence the warning.
func GuardsPrivateData(code string) bool {
	return slices.Contains([]string{SignHiddenRowsAppear, SignDefinitionChanged, SignColumnsShifted, SignContactDetails}, code)
}

// ContactEntry returns the expectedChanges entry that allows email addresses and phone numbers in the given column. For
// the column "phone", that is "contact-details:phone".
func ContactEntry(column string) string { return SignContactDetails + ":" + column }

// ContactColumn is the inverse of ContactEntry: it returns "phone" for "contact-details:phone". `ok` is false for any
// other kind of entry, such as "outliers".
func ContactColumn(entry string) (column string, ok bool) {
	code, column, _ := strings.Cut(entry, ":")
	return strings.TrimSpace(column), strings.EqualFold(code, SignContactDetails)
}

// SignCodes returns the codes of all signs of a broken export.
func SignCodes() []string { return SignCodesIn(NewestDialect) }

// SignCodesIn returns the codes, such as SignOutliers, that expectedChanges accepts in the given dialect (version of the
// configuration rules).
func SignCodesIn(dialect Dialect) (codes []string) {
	for _, sign := range knownSigns {
		if sign.since <= dialect {
			codes = append(codes, sign.code)
		}
	}
	return codes
}

// SignDialect returns the first dialect in which expectedChanges can list a code, or 0 for an unknown code.
func SignDialect(code string) Dialect {
	for _, sign := range knownSigns {
		if sign.code == code {
			return sign.since
		}
	}
	return 0
}

// ExpectsSign reports whether a layer's expectedChanges list the given code, such as "outliers". An entry
// "column-emptied" also covers "cells-emptied", which is a milder form of the same change.
func ExpectsSign(expected []string, code string) bool {
	return slices.Contains(expected, code) || (code == SignCellsEmptied && slices.Contains(expected, SignColumnEmptied))
}

// ExpectedChangesKey is the configuration key under which a layer lists the signs of a broken export that are normal for
// its data, and so should not raise the risk.
const ExpectedChangesKey = "expectedChanges"

// ExpectedChanges returns the signs of a broken export that are normal for the layer, sorted. Each entry is one of
// SignCodes, or a ContactEntry.
//
// The list has no field of its own. Releases before 0.5.0 treat expectedChanges as an unknown key and put it in
// Layer.Extra, so later releases keep it there too. All releases thus compute the same digest for the layer, which
// matters because promotion gates compare digests.
func (l *Layer) ExpectedChanges() (codes []string) {
	for name, raw := range l.Extra {
		if !IsExpectedChangesKey(name) {
			continue
		}
		var listed []any
		_ = json.Unmarshal(raw, &listed) // a version of an earlier dialect may have anything here
		for _, item := range listed {
			text, _ := item.(string)
			column, isContact := ContactColumn(text)
			code := Spelled(text, SignCodes())
			switch {
			case isContact && column != "":
				codes = append(codes, ContactEntry(column))
			case !isContact && code != "":
				codes = append(codes, code)
			}
		}
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// IsExpectedChangesKey reports whether `name` equals ExpectedChangesKey, ignoring case.
func IsExpectedChangesKey(name string) bool { return strings.EqualFold(name, ExpectedChangesKey) }

// UnknownProperties returns the keys in the layer's configuration that this release does not know, with their values.
func UnknownProperties(l *Layer) map[string]json.RawMessage {
	extra := maps.Clone(l.Extra)
	maps.DeleteFunc(extra, func(name string, _ json.RawMessage) bool { return IsExpectedChangesKey(name) })
	return extra
}
