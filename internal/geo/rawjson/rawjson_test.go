package rawjson

import (
	"encoding/json"
	"strings"
	"testing"
)

// Quotes, backslashes and bytes that resemble them are found at every place of a word.
func TestMembersWithEscapes(t *testing.T) {
	for before := range 18 {
		for _, odd := range []string{"", `"`, `\`, `\"#`, "¢ܐ", "<],}"} {
			name := strings.Repeat("a", before) + odd
			object, _ := json.Marshal(map[string]any{name: name, "b": []string{name}, "c": 1})
			if string(Text(Member(object, name))) != name || string(Member(object, "c")) != "1" || Member(object, "d") != nil {
				t.Errorf("%s", object)
			}
		}
	}
}
