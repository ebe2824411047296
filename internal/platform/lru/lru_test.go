package lru

import "testing"

func TestEviction(t *testing.T) {
	type cache = *Cache[string, string]
	for name, test := range map[string]struct {
		do    func(cache)
		left  string
		bytes int
	}{
		"exactly full":            {func(c cache) { c.Add("c", "C", 3) }, "ABC", 10},
		"one byte too many":       {func(c cache) { c.Add("c", "C", 4) }, "BC", 8},
		"a used value stays":      {func(c cache) { c.Get("a"); c.Add("c", "C", 4) }, "AC", 7},
		"as large as the cache":   {func(c cache) { c.Add("c", "C", 10) }, "C", 10},
		"larger than the cache":   {func(c cache) { c.Add("a", "X", 11) }, "B", 4},
		"replaced":                {func(c cache) { c.Add("b", "X", 7) }, "AX", 10},
		"too many values":         {func(c cache) { c.Add("c", "C", 0); c.Add("d", "D", 0) }, "BCD", 4},
		"reserved":                {func(c cache) { c.Reserve(4) }, "B", 8},
		"reserved past the limit": {func(c cache) { c.Reserve(11); c.Reserve(-11) }, "", 0},
		"removed":                 {func(c cache) { c.Remove("a") }, "B", 4},
		"removed by a match":      {func(c cache) { c.Add("c", "C", 1); c.RemoveFunc(func(k string) bool { return k != "b" }) }, "B", 4},
	} {
		c := New[string, string](3, 10)
		c.Add("a", "A", 3)
		c.Add("b", "B", 4)
		test.do(c)
		left := ""
		for _, key := range []string{"a", "b", "c", "d"} {
			value, _ := c.Get(key)
			left += value
		}
		if left != test.left || c.Len() != len(left) || c.Bytes() != test.bytes {
			t.Errorf("%s: %q with %d bytes, want %q with %d", name, left, c.Bytes(), test.left, test.bytes)
		}
	}
}
