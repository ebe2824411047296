package ogc

import (
	"strings"
	"testing"
)

func TestEveryUsageOfAPrivateLayerSendsAToken(t *testing.T) {
	public := Usages("https://gis.example.org/ogc", "roads")
	for i, private := range PrivateUsages("https://gis.example.org/ogc", "roads") {
		if strings.Contains(strings.ToLower(public[i].Text), "token") || !strings.Contains(strings.ToLower(private.Text), "token") || !strings.Contains(private.Text, "https://gis.example.org/ogc") {
			t.Errorf("%s: %s", private.Program, private.Text)
		}
	}
}
