package installer

import "testing"

func TestMovePathsMovesEveryPathThatBeginsWithTheDirectory(t *testing.T) {
	for text, want := range map[string]string{
		"/etc/honua/a":                       "/staged/a",
		"A=/etc/honua/a;B=/etc/honua/b":      "A=/staged/a;B=/staged/b",
		`["/etc/honua/a", "/etc/honua/b/c"]`: `["/staged/a", "/staged/b/c"]`,
		"/etc/honua/etc/honua/a":             "/staged/etc/honua/a",
		"/mnt/etc/honua/a ./etc/honua/a":     "/mnt/etc/honua/a ./etc/honua/a",
	} {
		if got := movePaths(text, "/etc/honua/", "/staged/"); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}
