package quantity

import "testing"

func TestFormats(t *testing.T) {
	for _, test := range [][2]string{
		{Number(999), "999"}, {Number(3_000_120), "3,000,120"}, {Number(-100), "-100"},
		{Count(1, "row", "rows"), "1 row"}, {Count(0, "row", "rows"), "0 rows"}, {Count(1855, "row", "rows"), "1,855 rows"},
		{Distance(0.4), "under 1 m"}, {Distance(3.4), "3 m"}, {Distance(234), "230 m"}, {Distance(9940), "9,900 m"}, {Distance(8_412_000), "8,400 km"},
	} {
		if test[0] != test[1] {
			t.Errorf("got %q, want %q", test[0], test[1])
		}
	}
}
