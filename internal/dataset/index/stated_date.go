package index

import (
	"bytes"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/syntax/dateformat"
)

// statedDate converts the values of a column for which the layer states a format or a time zone.
type statedDate struct {
	kind   string         // date or datetime
	layout string         // empty without a format
	zone   *time.Location // nil without a time zone
}

func statedDates(columns map[string]reader.Epoch) map[string]*statedDate {
	stated := map[string]*statedDate{}
	for name, c := range columns {
		if c.Format == "" && c.TimeZone == "" {
			continue
		}
		// The parser has checked both, so only an empty one fails.
		d := &statedDate{kind: c.Type}
		d.layout, _ = dateformat.Layout(c.Format)
		d.zone, _ = instant.LoadZone(c.TimeZone)
		stated[name] = d
	}
	return stated
}

// append adds a JSON value in the form of RFC 3339. Beside the format it accepts ISO 8601, in which workbooks hand over their
// own dates. Any other value is appended unchanged, so that the layer's validation can report the feature.
func (d *statedDate) append(out, value []byte) []byte {
	text := bytes.TrimSpace(rawjson.Plain(value))
	isISO := len(text) >= len(time.DateOnly) && text[4] == '-' && text[7] == '-'
	at, err := time.Parse(d.layout, string(text))
	switch {
	case rawjson.IsNull(value), cell.IsMissing(text):
		return append(out, "null"...)
	case err == nil && d.kind == "date":
		text = at.AppendFormat(nil, time.DateOnly)
	case err == nil:
		text = at.AppendFormat(nil, "2006-01-02T15:04:05.999999999")
	case d.layout != "" && !isISO:
		return append(out, value...)
	}
	converted, ok := cell.Append(out, d.kind, text, '.')
	switch {
	case !ok:
		return append(out, value...)
	case instant.HasZone(text):
		return converted
	}
	return instant.ReplaceAssumedUTC(converted, d.zone)
}
