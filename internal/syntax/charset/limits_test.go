package charset

import (
	"errors"
	"strings"
	"testing"
)

func TestValidateSplitsNoCharacterOrWordAtTheEndOfItsBuffer(t *testing.T) {
	const buffer = 64 << 10
	for before := buffer - 6; before <= buffer+1; before++ {
		if err := Validate(section(strings.Repeat("a", before)+"🚌🚌"), ""); err != nil {
			t.Errorf("a character after %d bytes: %v", before, err)
		}
		failure, ok := errors.AsType[*Error](Validate(section("\n"+strings.Repeat(" ", before-1)+"Plze\xf2\n"), ""))
		if !ok || failure.Place != "line 2" || firstWord(failure) != "Plze\xf2" {
			t.Errorf("a word after %d bytes: %#v", before, failure)
		}
	}
}

func TestWordHasAtMost40BytesOfWhich20PrecedeTheOffset(t *testing.T) {
	for _, test := range []struct{ before, after, wantBefore, wantAfter int }{
		{0, 0, 0, 0}, {20, 19, 20, 19}, {21, 19, 20, 19}, {20, 20, 20, 19}, {0, 39, 0, 39}, {0, 40, 0, 39},
	} {
		word := func(before, after int) string {
			return strings.Repeat("a", before) + "\xff" + strings.Repeat("b", after)
		}
		got := wordAt([]byte("x,"+word(test.before, test.after)+",y"), 2+test.before)
		if want := word(test.wantBefore, test.wantAfter); string(got) != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
