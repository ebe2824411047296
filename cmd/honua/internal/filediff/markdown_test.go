package filediff

import "testing"

func TestCodeSpanCannotBeClosedByItsText(t *testing.T) {
	want := "`a' [link](x) ''b`"
	if got := codeSpan("a` [link](x) ``b"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
