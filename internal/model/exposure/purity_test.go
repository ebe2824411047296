package exposure

import (
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// Callers ask several questions about the same grants and restrictions, so no answer may change them.
func TestArgumentsStayUnchanged(t *testing.T) {
	eachPair(t, func(first, second, third version) {
		a := first.grants()
		b := second.grants()
		c := third.grants()
		restrictions := Restrict(a)
		change := NewChange(a, b, c)
		change.Gains()
		change.HasLoss()
		change.GainsWithheldBy(c)
		Exposed(a, b)
		for i := range b {
			change.HiddenFilterColumns(&b[i], "phone = 1")
			b[i].Columns.Named()
		}
		for i := range restrictions {
			NewVersion(b).Carry(restrictions[i])
			NewVersion(c).Violations(&restrictions[i])
		}
		got := []any{a, b, c, restrictions}
		want := []any{first.grants(), second.grants(), third.grants(), Restrict(first.grants())}
		if !reflect.DeepEqual(got, want) {
			t.Fatalf("the arguments changed (-before +after):\n%s", cmp.Diff(want, got))
		}
	})
}
