package index

import (
	"bytes"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// This file reads dates that are written as seconds or milliseconds since 1970, as in the exports of ArcGIS. The importer
// converts them, so that filters, sorting and downloads see ordinary dates in every format.

// withEpochTypes returns a copy of `columns` with the types that the columns have after the import. A column of Unix
// timestamps becomes a date or a datetime, as w.options.Epochs specifies.
func (w *Writer) withEpochTypes(columns []model.Property) []model.Property {
	columns = slices.Clone(columns)
	for i, c := range columns {
		if epoch, found := w.options.Epochs[c.Name]; found {
			columns[i].Type = epoch.Type
		}
	}
	return columns
}

// convertEpochs takes the JSON object of a feature's properties, and converts the Unix timestamps in the columns of
// w.options.Epochs to dates. The result is valid until the next call.
func (w *Writer) convertEpochs(object []byte) []byte {
	if len(w.options.Epochs) == 0 || len(object) == 0 {
		return object
	}
	out := append(w.dated[:0], '{')
	for name, value := range rawjson.Members(object) {
		if len(out) > 1 {
			out = append(out, ',')
		}
		out = append(cell.AppendString(out, name), ':')
		epoch, isDate := w.options.Epochs[string(name)]
		stated := w.statedDates[string(name)]
		switch {
		case stated != nil:
			out = stated.append(out, value)
		case isDate && w.meta.hasLocalTimes():
			out = trimAssumedZone(appendDate(out, value, epoch), value)
		case isDate:
			out = appendDate(out, value, epoch)
		default:
			out = append(out, value...)
		}
	}
	w.dated = append(out, '}')
	return w.dated
}

// hasLocalTimes reports whether times without a zone stay so. The schemaless formats are GeoJSON and JSON.
func (m *metadata) hasLocalTimes() bool {
	return m.Dialect >= dialects.ExplicitTimes || (m.Schemaless && m.Dialect >= dialects.LocalTimes)
}

// HasLocalTimes reports whether a time without a zone is a local time, which must not be served as UTC.
func (x *Index) HasLocalTimes() bool { return x.meta.hasLocalTimes() }

// trimAssumedZone removes the Z from the converted time at the end of `out`, if the original is a time without a zone.
func trimAssumedZone(out, original []byte) []byte {
	text := bytes.TrimSpace(rawjson.Plain(original))
	isLocal := bytes.ContainsRune(text, ':') && instant.LacksZone(text) // a Unix timestamp has no colon
	if isLocal {
		return instant.ReplaceAssumedUTC(out, nil)
	}
	return out
}

// appendDate converts the timestamp in `value` to a date, and appends it to `out`. It also accepts a date that is
// already formatted, because the data's publisher may switch from timestamps to formatted dates. Any other value is
// appended unchanged, so that the layer's validation can report the feature.
func appendDate(out, value []byte, epoch reader.Epoch) []byte {
	if epoch.Unit == "" {
		return appendStandardDate(out, value)
	}
	if !rawjson.IsString(value) && !rawjson.IsNumber(value) {
		return append(out, value...)
	}
	text := bytes.TrimSpace(rawjson.Plain(value))
	if at, ok := cell.EpochTime(text, epoch.Unit); ok {
		layout := time.RFC3339Nano
		if epoch.Type == "date" {
			layout = time.DateOnly
		}
		return append(at.AppendFormat(append(out, '"'), layout), '"')
	}
	if converted, ok := cell.Append(out, epoch.Type, text, '.'); ok {
		return converted
	}
	return append(out, value...)
}

// appendStandardDate appends a date such as GDAL's "2024/01/02 03:04:05+00" in the form of RFC 3339. It appends a value
// unchanged if it has that form already, or is no date.
func appendStandardDate(out, value []byte) []byte {
	text := rawjson.Plain(value)
	if new(time.Time).UnmarshalText(text) == nil {
		return append(out, value...)
	}
	if k := kindOf(value); k == kindDate || k == kindDateTime {
		if converted, ok := cell.Append(out, k.String(), text, '.'); ok {
			return converted
		}
	}
	return append(out, value...)
}
