package rawjson

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"
)

// Objects have their members in any order, spell names with or without escapes, and repeat the names in their values.
func TestPickerAgainstUnmarshal(t *testing.T) {
	spellings := map[string][]string{
		"a": {`"a"`, `"\u0061"`}, "ab": {`"ab"`}, "": {`""`}, `a":`: {`"a\":"`}, "<": {`"<"`, `"\u003c"`}, "ж": {`"ж"`, `"\u0436"`},
	}
	all := []string{"a", "ab", "", `a":`, "<", "ж"}
	samples := []string{`1`, `null`, `""`, `"\"a\":"`, `{"a":2,"ab":[]}`, `[{"<":"}"}]`, `-1.5e3`}
	r := rand.New(rand.NewPCG(1, 0))
	some := func() (names []string) {
		for _, i := range r.Perm(len(all))[:r.IntN(len(all)+1)] {
			names = append(names, all[i])
		}
		return names
	}
	for range 500 {
		names := some()
		picker, values := NewPicker(names), make([][]byte, len(names))
		for range 10 {
			var members []string
			for _, name := range some() {
				members = append(members, spellings[name][r.IntN(len(spellings[name]))]+":"+samples[r.IntN(len(samples))])
			}
			object := []byte("{" + strings.Join(members, ",") + "}")
			var want map[string]json.RawMessage
			if err := json.Unmarshal(object, &want); err != nil {
				t.Fatal(err)
			}
			picker.Pick(object, values)
			for i, name := range names {
				if string(values[i]) != string(want[name]) || picker.Index(name) != i {
					t.Fatalf("%q of %q in %s: %s, want %s", name, names, object, values[i], want[name])
				}
			}
		}
	}
}

func TestPickerFindsNothingInOtherValues(t *testing.T) {
	picker := NewPicker([]string{"a"})
	for _, text := range []string{``, `null`, `["a",1]`, `"a"`} {
		values := [][]byte{[]byte("1")}
		picker.Pick([]byte(text), values)
		if values[0] != nil {
			t.Errorf("%s: %s", text, values[0])
		}
	}
}
