package indexed

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
)

// A file of another format under the name of a GeoJSON file is refused with its real format.
func TestForeignFormats(t *testing.T) {
	for content, want := range map[string]string{
		"\x1f\x8b\x08\x00":                  "compressed with gzip",
		"PK\x03\x04\x14":                    "a ZIP archive",
		"SQLite format 3\x00\x10":           "a GeoPackage",
		"\n <!DOCTYPE html><title>Sign in":  "a web page",
		"<HTML><body>":                      "a web page",
		"\ufeff<?xml version='1.0'?><gml/>": "it is XML",
		"<kml>":                             "it is KML",
		"{\"type\":\n<<<<<<< HEAD\n\"FeatureCollection\"\n=======\n": "line 2 has a mark of an unfinished merge",
		"name;x;y": "line 1, column 2",
		collection(strings.Replace(goodFeature, `"good"`, `"<<<<<<< good"`, 1)) + "]": "line 1, column",
	} {
		if _, err := decode(t, []byte(content)); !errors.Is(err, dataset.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", content, err, want)
		}
	}
}
