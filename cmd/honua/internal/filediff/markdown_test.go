package filediff

import "testing"

func TestCodeSpanCannotBeClosedByItsText(t *testing.T) {
	if got, want := codeSpan("a` [link](x) ``b"), "`a' [link](x) ''b`"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
