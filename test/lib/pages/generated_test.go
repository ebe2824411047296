package pages

import "testing"

func TestOnlyTheGeneratedPartIsReplaced(t *testing.T) {
	const page = "intro\n<!-- keys -->\nold\n<!-- end of keys -->\nrest\n"
	const want = "intro\n<!-- keys -->\n\nnew\n\n<!-- end of keys -->\nrest\n"
	if got, found := replaceGenerated(page, "keys", "new\n"); !found || got != want {
		t.Errorf("got %q, %t, want %q", got, found, want)
	}
	if _, found := replaceGenerated("<!-- keys -->\nold\n", "keys", "new"); found {
		t.Error("a part without an end was found")
	}
}

func TestTableKeepsEachRowOnOneLine(t *testing.T) {
	const want = "| a | b |\n|---|---|\n| x\\|y | one two |\n"
	if got := Table([]string{"a", "b"}, [][]string{{"x|y", "one\ntwo"}}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProseEscapesMarkupAndLinksPages(t *testing.T) {
	for message, want := range map[string]string{
		"server.<name> or *":                  `server.&lt;name> or \*`,
		"run `honua x <a>`":                   "run `honua x <a>`",
		"see docs/operations/git.md#webhooks": "see [git.md#webhooks](../operations/git.md#webhooks)",
	} {
		if got := Prose(message); got != want {
			t.Errorf("%q became %q, want %q", message, got, want)
		}
	}
}
