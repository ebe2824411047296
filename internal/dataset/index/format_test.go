package index

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

func TestIndexOfAnotherVersionOrWithAFlippedBit(t *testing.T) {
	for _, test := range []struct {
		version uint32
		flip    byte
		want    error
	}{{Version, 0, nil}, {Version + 1, 0, errDamaged}, {Version, 1, errDamaged}} {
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

func TestStoredRemarksAreShownWithAndWithoutTopics(t *testing.T) {
	const remarks = `"Remarks": {"First": ["line 3 and 4 more: no position"], "Count": 1}`
	untyped := geo.Finding{Code: geo.CodeData, Warning: true, Message: "line 3 and 4 more: no position"}
	typed := untyped
	typed.Topic = "no_position"
	typed.Count = 5
	for stored, want := range map[string]geo.Finding{
		`{` + remarks + `}`: untyped,
		`{` + remarks + `, "RemarkTopics": [{"Topic": "no_position", "Count": 5}]}`: typed,
	} {
		var x Index
		if err := json.Unmarshal([]byte(stored), &x.meta); err != nil {
			t.Fatal(err)
		}
		if got := x.Warnings(); !slices.Equal(got, []geo.Finding{want}) {
			t.Errorf("%s: got %+v, want %+v", stored, got, want)
		}
	}
}
