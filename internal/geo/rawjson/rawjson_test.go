package rawjson

import (
	"encoding/json"
	"math/rand/v2"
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

func randomValue(r *rand.Rand, depth int) any {
	list := make([]any, r.IntN(4))
	kind := r.IntN(6)
	switch {
	case kind == 0:
		return strings.Repeat("x", r.IntN(40)) + []string{"", `"`, `\`, "]", "{[", `\"}`}[r.IntN(6)]
	case kind == 1 || depth == 0:
		return []any{nil, true, 7, r.Float64(), -1e-30}[r.IntN(5)]
	case kind == 2:
		return map[string]any{"a]": randomValue(r, depth-1), "": randomValue(r, depth-1)}
	}
	for i := range list {
		list[i] = randomValue(r, depth-1)
	}
	return list
}

func TestSkipFindsTheEndOfEachValue(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 0))
	for range 5000 {
		value, err := json.Marshal(randomValue(r, 6))
		if err != nil {
			t.Fatal(err)
		}
		for _, rest := range []string{"", "]", "}", `,[[[1]]],"a"]`, "]]]]]]]]]"} {
			if end := Skip([]byte("["+string(value)+rest), 1); end != 1+len(value) {
				t.Fatalf("%s before %s has %d bytes, not %d", value, rest, len(value), end-1)
			}
		}
	}
}
