package cell

import (
	"bytes"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
)

// Zones finds the columns of a file in which times without a zone are read as UTC. Every reader that converts text to
// the type datetime passes that text to Note. The zero value is ready to use.
type Zones struct {
	reported map[string]bool
}

// Note takes the text of a value that is served with a type. For a column's first time without a zone, it adds the
// column to the feature's AssumedUTC.
func (z *Zones) Note(f *reader.Feature, column, kind string, text []byte) {
	if kind == "datetime" {
		z.noteTime(f, column, text)
	}
}

func (z *Zones) noteTime(f *reader.Feature, column string, text []byte) {
	if !instant.LacksZone(bytes.TrimSpace(text)) || z.reported[column] {
		return
	}
	if z.reported == nil {
		z.reported = map[string]bool{}
	}
	z.reported[column] = true
	f.AssumedUTC = append(f.AssumedUTC, column)
}
