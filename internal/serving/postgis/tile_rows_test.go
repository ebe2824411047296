package postgis

import "testing"

func TestValuesOfTiles(t *testing.T) {
	for text, want := range map[string]any{
		"null": nil, "true": true, "false": false, "7": int64(7), "-0.5": -0.5, `"a"`: "a", `"a\"\u00e9\n"`: "a\"é\n", `""`: "", `{"a":1}`: `{"a":1}`, "[1]": "[1]",
	} {
		if got := tagOf([]byte(text)); got != want {
			t.Errorf("%s is %v, not %v", text, got, want)
		}
	}
}
