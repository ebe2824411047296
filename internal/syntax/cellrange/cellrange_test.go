package cellrange

import "testing"

func TestParse(t *testing.T) {
	for text, want := range map[string]Range{
		"B3:H":          {Top: 3, Bottom: 1_048_576, Left: 1, Right: 7},
		"$b$3:$AA$200":  {Top: 3, Bottom: 200, Left: 1, Right: 26},
		"A:XFD":         All(),
		"A1:A1048576":   {Top: 1, Bottom: 1_048_576},
		"A1:A1048577":   {},
		"A1:XFE":        {},
		"H3:B":          {},
		"B3:H2":         {},
		"B0:H":          {},
		"B3":            {},
		"Sheet1!B3:H20": {},
	} {
		if got, err := Parse(text); got != want || (err != nil) != (want == Range{}) {
			t.Errorf("%s: got %+v, %v; want %+v", text, got, err, want)
		}
	}
}

func TestCellName(t *testing.T) {
	for column, want := range map[int]string{0: "A7", 25: "Z7", 26: "AA7", 701: "ZZ7", 702: "AAA7", 16_383: "XFD7"} {
		if got := CellName(column, 7); got != want {
			t.Errorf("column %d: got %s, want %s", column, got, want)
		}
	}
}
