package stored

import (
	"encoding/hex"
	"errors"
	"testing"
)

// A value that is not whole, or in a form that is not known, is no geometry. It does not end the node either.
func TestValuesThatAreNoGeometry(t *testing.T) {
	envelope := string(make([]byte, 64))
	for name, value := range map[string]any{
		"null": nil, "a number": int64(5), "an empty text": "", "blanks": " ", "odd digits": "010", "a header that is cut off": []byte("GP\x00\x01"), "only its first letters": []byte("GP"),
		"an extension": []byte("GP\x00\x21\x00\x00\x00\x00" + envelope), "an unknown envelope": []byte("GP\x00\x0b\x00\x00\x00\x00" + envelope),
		"an envelope that is cut off": []byte("GP\x00\x03\x00\x00\x00\x00" + envelope[:31]),
	} {
		if _, err := ParseGeometry(value); !errors.Is(err, ErrGeometry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSpatiaLitePoints(t *testing.T) {
	// The results of GeomFromText('POINT(1 2)', 4326) and of TinyPointEncode of it.
	full := "0001e6100000000000000000f03f0000000000000040000000000000f03f00000000000000407c01000000000000000000f03f0000000000000040fe"
	tiny := "0081e610000001000000000000f03f0000000000000040fe"
	for _, text := range []string{full, tiny} {
		geometry, err := ParseGeometry(unhex(t, text))
		if want := "0101000000000000000000f03f0000000000000040"; err != nil || string(geometry.WKB) != string(unhex(t, want)) {
			t.Errorf("%s: %x, %v", text, geometry.WKB, err)
		}
		for name, spoil := range map[string]func([]byte) []byte{
			"cut off":       func(b []byte) []byte { return append(b[:8:8], liteEnd) },
			"another begin": func(b []byte) []byte { b[0] = 2; return b },
			"another end":   func(b []byte) []byte { b[len(b)-1] = 0; return b },
		} {
			if isSpatiaLite(spoil(unhex(t, text))) {
				t.Errorf("%s: it is taken for a geometry of SpatiaLite", name)
			}
		}
	}
	for _, kind := range []byte{0, 5} {
		b := unhex(t, tiny)
		b[6] = kind
		if _, err := ParseGeometry(b); !errors.Is(err, ErrGeometry) {
			t.Errorf("a point of kind %d: %v", kind, err)
		}
	}
}

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
