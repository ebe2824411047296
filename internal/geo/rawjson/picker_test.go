package rawjson

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
)

// Objects have their members in any order, spell names with or without escapes, and repeat the names in their values.
func TestPickerAgainstUnmarshal(t *testing.T) {
	spellings := map[string][]string{
		"a": {`"a"`, `"\u0061"`}, "ab": {`"ab"`}, "": {`""`}, `a":`: {`"a\":"`}, "<": {`"<"`, `"\u003c"`}, "ж": {`"ж"`, `"\u0436"`},
	}
	all := []string{"a", "ab", "", `a":`, "<", "ж"}
	for i := range fewNames {
		name := fmt.Sprint("column", i)
		spellings[name] = []string{strconv.Quote(name)}
		all = append(all, name)
	}
	samples := []string{`1`, `null`, `""`, `"\"a\":"`, `{"a":2,"ab":[]}`, `[{"<":"}"}]`, `-1.5e3`, `[1234567890.5,true]`, `"\\"`, `"\\\""`}
	for length := shortString - 8; length < shortString+8; length += 3 {
		samples = append(samples, strconv.Quote(strings.Repeat("x", length)+`\"\`))
	}
	r := rand.New(rand.NewPCG(1, 0))
	some := func() (names []string) {
		for _, i := range r.Perm(len(all))[:r.IntN(len(all)+1)] {
			names = append(names, all[i])
		}
		return names
	}
	for range 500 {
		names := some()
		picker := NewPicker(names)
		values := make([][]byte, len(names))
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
			picker.Reset(object)
			for _, i := range r.Perm(len(names)) {
				if got := picker.Value(i); string(got) != string(want[names[i]]) {
					t.Fatalf("%q alone, of %q in %s: %s", names[i], names, object, got)
				}
			}
			for _, missingAsNull := range []bool{false, true} {
				var members []string
				for _, name := range names {
					if want[name] != nil || missingAsNull {
						members = append(members, string(Quote(name))+":"+cmp.Or(string(want[name]), "null"))
					}
				}
				picker.Reset(object)
				if got := picker.AppendObject([]byte("x"), missingAsNull); string(got) != "x{"+strings.Join(members, ",")+"}" {
					t.Fatalf("%q of %s are %s", names, object, got)
				}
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

// BenchmarkPicker reads every second column of rows with 300 integers, decimals and words.
func BenchmarkPicker(b *testing.B) {
	r := rand.New(rand.NewPCG(1, 0))
	var names []string
	rows := make([][]byte, 500)
	for column := range 300 {
		name := fmt.Sprintf("v%03d", column)
		if column%2 == 1 {
			names = append(names, name)
		}
		for i := range rows {
			values := []any{r.IntN(100_000), float64(r.IntN(100_000)) / 100, strconv.Quote("abcdefghij"[r.IntN(9):])}
			rows[i] = fmt.Appendf(rows[i], ",%q:%v", name, values[column%3])
		}
	}
	for i, row := range rows {
		rows[i] = fmt.Appendf(nil, "{%s}", row[1:])
	}
	picker := NewPicker(names)
	var out []byte
	for i := 0; b.Loop(); i++ {
		picker.Reset(rows[i%len(rows)])
		out = picker.AppendObject(out[:0], true)
	}
}
