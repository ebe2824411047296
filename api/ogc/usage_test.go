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

func TestIDOfALayerCannotEndTheScriptOfASample(t *testing.T) {
	for _, usage := range Usages("https://gis.example.org/</script>", `</script>\u0026`) {
		if usage.Web && strings.Count(usage.Text, "</script>") != strings.Count(usage.Text, "<script") {
			t.Errorf("%s: %s", usage.Program, usage.Text)
		}
	}
}
