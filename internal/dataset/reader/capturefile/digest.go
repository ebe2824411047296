package capturefile

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"io"
	"slices"
)

// Digest returns a hash of the rows of a capture. Unlike the hash of the file, it does not depend on the compression or
// on Header.Version.
//
// Clusters store the digest, so its definition must never change. It is the SHA-256 of the number of content columns (see
// contentColumns), their names and types, and their cells row by row. Numbers are encoded as varints, and each name, type
// and cell is prefixed with its length.
func Digest(from io.Reader) (string, error) {
	in, err := open(from)
	if err != nil {
		return "", err
	}
	defer in.close()
	counted := in.header.contentColumns()
	batch := binary.AppendUvarint(nil, uint64(len(counted)))
	for _, at := range counted {
		column := in.header.Columns[at]
		batch = appendCell(appendCell(batch, []byte(column.Name)), []byte(column.Type))
	}
	sum := sha256.New()
	err = in.eachRow(func(cells [][]byte) error {
		for _, at := range counted {
			batch = appendCell(batch, cells[at])
		}
		if len(batch) >= batchBytes {
			sum.Write(batch)
			batch = batch[:0]
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	sum.Write(batch)
	return hex.EncodeToString(sum.Sum(nil)), nil
}

// contentColumns returns the indexes of the columns that Digest hashes. It omits two kinds of column that only some
// capture files have, and that repeat other data: the geometry in the table's own CRS, and a property that duplicates an
// id column.
func (h *Header) contentColumns() (positions []int) {
	for at, c := range h.Columns {
		isItsID := func(other Column) bool { return other.Type == TypeID && other.Name == c.Name }
		repeatsID := c.Type != TypeID && slices.ContainsFunc(h.Columns, isItsID)
		if c.Type != TypeStorageGeometry && !repeatsID {
			positions = append(positions, at)
		}
	}
	return positions
}

// SameLayout reports whether two headers are equal. If they are, and the two captures also have the same rows, then every
// layer serves the same responses from either capture.
func (h *Header) SameLayout(other *Header) bool {
	return h.Version == other.Version && h.Key == other.Key && h.All == other.All && h.RowSecurity == other.RowSecurity &&
		slices.Equal(h.Columns, other.Columns)
}

func appendCell(to, value []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(value))), value...)
}
