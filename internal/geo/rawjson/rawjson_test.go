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

func TestWithMemberLeavesAnEqualValueAlone(t *testing.T) {
	const object = `{"properties":{"copy":[1,2]},"geometry":[1,2],"id":3}`
	for name, want := range map[string]string{"geometry": `{"properties":{"copy":[1,2]},"geometry":null,"id":3}`, "copy": object} {
		if got := WithMember([]byte(object), name, []byte("null")); string(got) != want {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
