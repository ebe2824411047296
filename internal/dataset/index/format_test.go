package index

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"testing"
)

func TestIndexOfAnotherVersionOrWithAFlippedBit(t *testing.T) {
	for _, test := range []struct {
		version uint32
		flip    byte
		want    error
	}{{Version, 0, nil}, {Version + 1, 0, ErrDamaged}, {Version, 1, ErrDamaged}} {
		const metadata = `{"Summary":{}}`
		file := binary.NativeEndian.AppendUint32([]byte("features"+metadata), uint32(len(metadata)))
		file = binary.NativeEndian.AppendUint32(file, test.version)
		file = binary.NativeEndian.AppendUint32(file, crc32.Checksum(file, crc32.MakeTable(crc32.Castagnoli)))
		file[0] ^= test.flip
		if _, err := readMetadata(bytes.NewReader(file), int64(len(file))); !errors.Is(err, test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
