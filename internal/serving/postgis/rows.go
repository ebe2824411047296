package postgis

import (
	"context"
	"encoding/binary"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// featureBytes is the initial size of a feature's buffer. Buffers of up to keptBytes are used again.
const (
	featureBytes = 1 << 10
	keptBytes    = 256 << 10
)

// scanResult is the result of reading a statement's rows.
type scanResult struct {
	more    bool // there are more rows
	counted int  // number of matching rows, if the rows contain it; otherwise -1
	// first and last are the raw ids of the first and last rows that were taken, or their places in a sorted order.
	first, last []byte
}

// rows runs a statement and passes each row to take as a feature, until take returns false. The bytes are valid
// only during the call. If GeoJSON cannot show a geometry, the feature has none, and it is recorded as damaged.
func (s *source) rows(ctx context.Context, conn *session, layer *model.Layer, p *mapping, st *statement, crs geo.CRS,
	take func(feature []byte) (bool, error),
) (scanResult, error) {
	read := scanResult{counted: -1}
	answer, err := conn.run(ctx, st)
	if err != nil {
		return read, s.classify(ctx, err)
	}
	buffer := s.buffer()
	defer s.keep(buffer)
	taken := 0
	unchecked := conn.pg().ParameterStatus("server_encoding") == rawEncoding
	anyDamaged := s.damaged.Any()
	var stopped error
	for stopped == nil && answer.NextRow() {
		admission.PaceLong(ctx)
		row := answer.Values()
		if taken == 0 && !st.hasSortKey && len(row) > st.width() && len(row[st.width()]) == 8 {
			read.counted = int(binary.BigEndian.Uint64(row[st.width()]))
		}
		var problem error
		*buffer, problem = p.append((*buffer)[:0], row, st.properties, wkb.Options{NorthFirst: crs.NorthFirst})
		if problem != nil {
			s.damaged.Note(s.config.Logger, layer, p.idText(row[0]), problem.Error())
		} else if row[1] != nil && anyDamaged {
			s.damaged.Repaired(layer, p.idText(row[0]))
		}
		if unchecked {
			s.noteEncoding(layer, p, row, st.properties)
		}
		var goOn bool
		goOn, stopped = take(*buffer)
		if !goOn {
			read.more = stopped == nil
			break
		}
		place := row[0]
		if st.hasSortKey {
			place = []byte(sortKeyOf(row[st.width():]).String())
		}
		taken++
		if taken == 1 {
			read.first = append(read.first, place...)
		}
		read.last = append(read.last[:0], place...)
	}
	err = answer.Close()
	switch {
	case stopped != nil:
		return read, stopped
	case err == nil || read.more:
		return read, nil
	}
	st.forget(ctx, conn)
	if taken == 0 {
		return read, s.classify(ctx, err)
	}
	return read, failed(ctx, s.where, err)
}

// noteEncoding remembers properties of a row that are not in UTF-8. Features show them with replaced characters.
func (s *source) noteEncoding(layer *model.Layer, p *mapping, row [][]byte, properties []property) {
	for i, shown := range properties {
		if raw := row[i+2]; shown.column.isText() && !utf8.Valid(raw) {
			s.altered.Note(s.config.Logger, layer, p.idText(row[0]), shown.column.name, "it is not in UTF-8 but in another encoding, such as a Windows code page")
		}
	}
}

// count runs a statement that returns one number.
func (s *source) count(ctx context.Context, conn *session, st *statement) (int, error) {
	answer, err := conn.run(ctx, st)
	if err != nil {
		return -1, failed(ctx, s.where, err)
	}
	counted := -1
	if answer.NextRow() && len(answer.Values()[0]) == 8 {
		counted = int(binary.BigEndian.Uint64(answer.Values()[0]))
	}
	if err := answer.Close(); err != nil {
		st.forget(ctx, conn)
		return -1, failed(ctx, s.where, err)
	}
	return counted, nil
}

func (s *source) buffer() *[]byte {
	if buffer, ok := s.buffers.Get().(*[]byte); ok {
		return buffer
	}
	buffer := make([]byte, 0, featureBytes)
	return &buffer
}

func (s *source) keep(buffer *[]byte) {
	if cap(*buffer) <= keptBytes {
		s.buffers.Put(buffer)
	}
}
