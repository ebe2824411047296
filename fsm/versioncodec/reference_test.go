package versioncodec

import (
	"errors"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestReferencesSurvive(t *testing.T) {
	want := []Reference{
		{Path: "environments/common/data/a b.geojson", SHA256: strings.Repeat("ab", 32), Size: 0},
		{Path: "environments/prod/data/ü.geojson", SHA256: strings.Repeat("01", 32), Size: 1 << 40},
	}
	files := example()
	for _, r := range want {
		files = append(files, r.File())
	}
	decoded, err := Decode(encode(t, files))
	if err != nil {
		t.Fatal(err)
	}
	got, others, err := References(decoded)
	if err != nil || !cmp.Equal(got, want) || len(others) != len(example()) {
		t.Fatalf("%d others, %v: %s", len(others), err, cmp.Diff(want, got))
	}
}

func TestDamagedReferencesAreRefused(t *testing.T) {
	hash := strings.Repeat("ab", 32)
	for _, text := range []string{"", hash, hash + " ", hash + " -1", hash + " 01", hash + " 1 ", strings.ToUpper(hash) + " 1", hash[1:] + " 1", "x" + hash[1:] + " 1"} {
		if _, _, err := References([]File{{Path: ".data/environments/prod/data/a", Content: []byte(text)}}); !errors.Is(err, errMalformed) {
			t.Errorf("%q is taken for a reference: %v", text, err)
		}
	}
}
