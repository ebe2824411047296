package cli

import (
	"context"
	"os/exec"
	"runtime"
	"strings"
)

// OpenBrowser shows a URL or a file with the program in BROWSER, or else with the system's browser.
func (s *Session) OpenBrowser(ctx context.Context, page string) error {
	program := strings.Fields(s.Env("BROWSER"))
	switch {
	case len(program) > 0:
	case runtime.GOOS == "darwin":
		program = []string{"open"}
	case runtime.GOOS == "windows":
		program = []string{"rundll32", "url.dll,FileProtocolHandler"}
	default:
		program = []string{"xdg-open"}
	}
	browser := exec.CommandContext(context.WithoutCancel(ctx), program[0], append(program[1:], page)...)
	if err := browser.Start(); err != nil {
		return err
	}
	return browser.Process.Release() // it outlives this command
}
