//go:build linux

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestBrowserVariableIsAListOfCommands(t *testing.T) {
	spaced := filepath.Join(t.TempDir(), "my browser")
	if err := os.WriteFile(spaced, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	for variable, want := range map[string]string{
		" ":                            `[]`,
		"firefox --new-tab":            `[["firefox" "--new-tab" "a b.html"]]`,
		"lynx:w3m -o url=%s":           `[["lynx" "a b.html"] ["w3m" "-o" "url=a b.html"]]`,
		"curl -x http://proxy:3128":    `[["curl" "-x" "http://proxy:3128" "a b.html"]]`,
		`"/opt/a browser" --incognito`: `[["/opt/a browser" "--incognito" "a b.html"]]`,
		spaced:                         fmt.Sprintf(`[[%q "a b.html"]]`, spaced),
	} {
		if got := fmt.Sprintf("%q", browserCommands(variable, "a b.html")); got != want {
			t.Errorf("%s: got %s, want %s", variable, got, want)
		}
	}
}

func TestWSLOpensTheBrowserOfWindows(t *testing.T) {
	s := &Session{Env: func(name string) string { return map[string]string{"WSL_DISTRO_NAME": "Ubuntu"}[name] }}
	commands := s.systemBrowsers(t.Context(), "https://example.org")
	if len(commands) != 3 || commands[0][0] != "wslview" || commands[1][0] != "rundll32.exe" {
		t.Errorf("got %q", commands)
	}
}
