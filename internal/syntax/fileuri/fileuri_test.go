package fileuri

import (
	"net/url"
	"testing"
)

func TestFormat(t *testing.T) {
	for path, want := range map[string]string{
		"/var/a?b#.gpkg":       "file:///var/a%3Fb%23.gpkg?mode=ro",
		"C:/GIS data/a.gpkg":   "file:///C:/GIS%20data/a.gpkg?mode=ro",
		"//server/maps/a.gpkg": "file:////server/maps/a.gpkg?mode=ro",
	} {
		if got := Format(path, url.Values{"mode": {"ro"}}); got != want {
			t.Errorf("%s: %s, want %s", path, got, want)
		}
	}
}
