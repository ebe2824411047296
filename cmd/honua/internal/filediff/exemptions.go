package filediff

import (
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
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
	// exportLabel matches the words before a timestamp that mark it as the time of the export, as in the key "generatedAt"
	// or the text "Exported from the register on". It expects the result of columnname.Words.
	exportLabel = lazyregexp.New(`\b(last|date)?(generat(ed|ion)|export(ed)?|updated?|modifi(ed|cation)|creat(ed?|ion)|fetch(ed)?|` +
		`retriev(ed|al)|download(ed)?|scraped?|refresh(ed)?|time ?stamp)( (by|from|with)( \S+){1,4} (on|at))?` +
		`( ?(on|at|as of|date|time|stamp|ts|utc|gmt|local|iso|unix|epoch|ms))*$`)
	// announcement matches the words of a label such as "next update", whose time is content.
	announcement = lazyregexp.New(`\b(next|will|until)\b`)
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

// isExportTime reports whether d only changes timestamps that say when the file was written. A change of any other date,
// such as an opening date, is still reported.
func isExportTime(d remainder.Difference) bool {
	name := d.Name[strings.LastIndexByte(d.Name, '.')+1:]
	return slices.EqualFunc(d.Before, d.After, func(before, after remainder.Part) bool {
		isScalar := rawjson.IsString(before.Value) || rawjson.IsNumber(before.Value)
		was := maskExportTimes(name, string(rawjson.Plain(before.Value)))
		is := maskExportTimes(name, string(rawjson.Plain(after.Value)))
		return isScalar && was == is && strings.Contains(was, timeMask)
	})
}

const timeMask = "\x00"

// maskExportTimes replaces each time that follows an exportLabel with timeMask. The label may be the name of the text.
func maskExportTimes(name, text string) string {
	const maxTimes = 4 // each costs a pass over the text before it
	times := writtenTime()
	if unixTime().MatchString(text) {
		times = unixTime()
	}
	var masked strings.Builder
	done := 0
	for _, at := range times.FindAllStringIndex(text, maxTimes) {
		label := columnname.Words(name + " " + masked.String() + text[done:at[0]])
		if exportLabel().MatchString(label) && !announcement().MatchString(label) {
			masked.WriteString(text[done:at[0]] + timeMask)
			done = at[1]
		}
	}
	return masked.String() + text[done:]
}
