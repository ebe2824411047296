package config

import (
	"errors"
	"testing"
)

func TestStreetsAreOfferedWithoutABaseMap(t *testing.T) {
	const own = "https://tiles.example.org/{z}/{x}/{y}.png"
	for variable, want := range map[string]string{
		"Ui__Preview=off":            "https://tile.openstreetmap.org/{z}/{x}/{y}.png",
		"Ui__Streets__Url=" + own:    own,
		"Ui__Streets__Enabled=false": "",
		"Ui__BaseMap__Url=" + own:    "",
	} {
		c, err := Parse("f.json", []byte(minimal), []string{variable})
		if err != nil {
			t.Fatal(err)
		}
		if got := c.UI.StreetsURL(); got != want {
			t.Errorf("%s: maps offer %q, want %q", variable, got, want)
		}
	}
	for _, url := range []string{"/tiles/{z}/{x}/{y}.png", "https://tiles.example.org/", "ftp://tiles.example.org/{z}/{x}/{y}"} {
		if _, err := Parse("f.json", []byte(minimal), []string{"Ui__Streets__Url=" + url}); !errors.Is(err, errInvalid) {
			t.Errorf("%s: got %v", url, err)
		}
	}
}
