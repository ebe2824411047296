package ogc

import (
	"strings"
	"testing"
)

func TestEveryUsageOfAPrivateLayerSendsAToken(t *testing.T) {
	namesToken := func(u Usage) bool { return strings.Contains(strings.ToLower(u.Steps+u.Text), "token") }
	public := Usages("https://gis.example.org/ogc", "roads")
	for i, private := range PrivateUsages("https://gis.example.org/ogc", "roads") {
		if namesToken(public[i]) || !namesToken(private) || !strings.Contains(private.Text, "https://gis.example.org/ogc") {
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
