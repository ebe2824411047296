package filediff

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// This file recognizes changes to bounding boxes, feature counts and export times. Every export makes such changes, so
// they are not reported. When in doubt, a change is reported.

// isBoundingBox reports whether d is a change of a JSON "bbox" value, which is derived from the features.
func isBoundingBox(d remainder.Difference) bool {
	if d.Name != "bbox" && !strings.HasSuffix(d.Name, ".bbox") {
		return false
	}
	return !slices.ContainsFunc(slices.Concat(d.Before, d.After), func(part remainder.Part) bool {
		numbers := 0
		for element := range rawjson.Elements(part.Value) {
			if !rawjson.IsNumber(element) {
				return true
			}
			numbers++
		}
		return numbers != 4 && numbers != 6
	})
}

// isFeatureCount reports whether d is a change of a number that merely counts the features, such as "totalFeatures".
// The number must equal the actual feature count in both versions of the file.
func (r *fileRemainder) isFeatureCount(d remainder.Difference) bool {
	if len(d.Before) != 1 || len(d.After) != 1 {
		return false
	}
	before, beforeErr := strconv.Atoi(string(rawjson.Plain(d.Before[0].Value)))
	after, afterErr := strconv.Atoi(string(rawjson.Plain(d.After[0].Value)))
	counts := featureCounts{before, after}
	return beforeErr == nil && afterErr == nil && (r.counts[counts] || counts == r.total)
}

var (
	// exportWord matches the words that mark a timestamp as the time of the export, as in the key "generatedAt" or the
	// text "Exported on 2024-05-01".
	exportWord = lazyregexp.New(`(?i)generat|export|updat|modif|creat|fetch|retriev|download|scrap|refresh|timestamp`)
	// writtenTime matches dates with an optional time of day, and times of day alone.
	writtenTime = lazyregexp.New(`(?i)(\d{4}[-/]\d\d[-/]\d\d|\d\d?[./]\d\d?[./]\d{4}|(\b[a-z]{3}, )?\d\d? ` + monthName + ` \d{4}|` +
		monthName + ` \d\d?, \d{4})([T ,]+` + timeOfDay + `)?|` + timeOfDay)
	// unixTime matches a Unix time between the years 2001 and 2096, in seconds or milliseconds.
	unixTime = lazyregexp.New(`^[1-3]\d{9}(\d{3})?(\.\d+)?$`)
)

const (
	monthName = `(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)[a-z]*`
	timeOfDay = `\d\d?:\d\d(:\d\d(\.\d+)?)?( ?[ap]m)?(Z|[+-]\d\d:?\d\d)?`
)

// isExportTime reports whether d only changes a timestamp that says when the file was written. A word such as "generated"
// or "updated" (see exportWord) must occur in d's name or in the value itself. A change of any other date, such as an
// opening date, is still reported.
func isExportTime(d remainder.Difference) bool {
	return slices.EqualFunc(d.Before, d.After, func(before, after remainder.Part) bool {
		was, is := rawjson.Plain(before.Value), rawjson.Plain(after.Value)
		isScalar := rawjson.IsString(before.Value) || rawjson.IsNumber(before.Value)
		lastName := d.Name[strings.LastIndexByte(d.Name, '.')+1:]
		if !isScalar || (!exportWord().MatchString(lastName) && !exportWord().Match(was)) {
			return false
		}
		if unixTime().Match(was) && unixTime().Match(is) {
			return true
		}
		withoutTimes := func(text []byte) []byte { return writtenTime().ReplaceAll(text, []byte{0}) }
		return writtenTime().Match(was) && bytes.Equal(withoutTimes(was), withoutTimes(is))
	})
}
