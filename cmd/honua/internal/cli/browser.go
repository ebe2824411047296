package cli

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

// OpenBrowser shows a URL or a file with the first program in BROWSER that starts, or else with the system's browser.
// The manual promises BROWSER and WSL. github.com/pkg/browser supports neither, and blocks until its child exits.
func (s *Session) OpenBrowser(ctx context.Context, page string) error {
	commands := browserCommands(s.Env("BROWSER"), page)
	if len(commands) == 0 {
		commands = s.systemBrowsers(ctx, page)
	}
	var failure error
	for _, words := range commands {
		browser := exec.CommandContext(context.WithoutCancel(ctx), words[0], words[1:]...)
		err := browser.Start()
		if err == nil {
			return browser.Process.Release() // it outlives this command
		}
		failure = cmp.Or(failure, err)
	}
	return failure
}

var (
	// browserEntry matches up to a colon that is not part of a URL or of host:port.
	browserEntry = lazyregexp.New(`(://|:\d|[^:])+`)
	commandWord  = lazyregexp.New(`"[^"]*"|'[^']*'|\S+`)
)

// browserCommands reads BROWSER: a list of commands like PATH, in which %s stands for the page.
func browserCommands(variable, page string) (commands [][]string) {
	entries := browserEntry().FindAllString(variable, -1)
	if os.PathListSeparator != ':' {
		entries = strings.Split(variable, string(os.PathListSeparator))
	}
	for _, entry := range entries {
		words := commandWord().FindAllString(entry, -1)
		if _, err := exec.LookPath(entry); err == nil { // a path with spaces
			words = []string{entry}
		}
		if len(words) == 0 {
			continue
		}
		if !slices.ContainsFunc(words[1:], func(word string) bool { return strings.Contains(word, "%s") }) {
			words = append(words, "%s")
		}
		for i, word := range words {
			words[i] = strings.ReplaceAll(strings.Trim(word, `"'`), "%s", page)
		}
		commands = append(commands, words)
	}
	return commands
}

func (s *Session) systemBrowsers(ctx context.Context, page string) [][]string {
	const windowsHandler = "url.dll,FileProtocolHandler"
	switch {
	case runtime.GOOS == "darwin":
		return [][]string{{"open", page}}
	case runtime.GOOS == "windows":
		return [][]string{{"rundll32", windowsHandler, page}}
	case s.Env("WSL_DISTRO_NAME") != "":
		return [][]string{{"wslview", page}, {"rundll32.exe", windowsHandler, windowsPath(ctx, page)}, {"xdg-open", page}}
	}
	return [][]string{{"xdg-open", page}}
}

// windowsPath returns the path by which Windows finds a file of WSL, and a URL as it is.
func windowsPath(ctx context.Context, page string) string {
	if !strings.HasPrefix(page, "/") {
		return page
	}
	converted, _ := exec.CommandContext(ctx, "wslpath", "-w", page).Output() // without it, Windows is out of reach too
	return cmp.Or(strings.TrimSpace(string(converted)), page)
}
