package index

import (
	"bytes"

	"golang.org/x/text/unicode/norm"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// respell returns the properties of a feature with the names under which they are served.
func (w *Writer) respell(object []byte) []byte {
	names := w.options.Names
	if names == nil {
		return object
	}
	mayDiffer := len(names.Spellings) > 0 || bytes.Contains(object, []byte(`\u`)) || norm.NFC.QuickSpan(object) < len(object)
	if !mayDiffer || !w.hasOtherSpelling(object) {
		return object
	}
	out := w.respelled[:0]
	separator := byte('{')
	for key, value := range rawjson.Members(object) {
		out = cell.AppendString(append(out, separator), names.ColumnName(string(key)))
		out = append(append(out, ':'), value...)
		separator = ','
	}
	w.respelled = append(out, '}')
	return w.respelled
}

func (w *Writer) hasOtherSpelling(object []byte) bool {
	for key := range rawjson.Members(object) {
		if w.options.Names.ColumnName(string(key)) != string(key) {
			return true
		}
	}
	return false
}
