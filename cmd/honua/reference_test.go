package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

const commandsPage = "../../docs/reference/commands.md"

// The page of the commands is what the code says. go test ./cmd/honua -run TestCommandsPage -update rewrites it.
func TestCommandsPage(t *testing.T) {
	root := newRootCommand(cli.NewSession(strings.NewReader(""), nil, nil, func(string) string { return "" }))
	var page strings.Builder
	page.WriteString(`# Commands

` + "`honua --help` lists the commands, and `honua COMMAND --help`" + ` has the flags and examples of each.

Wherever a command takes an environment, you can pass it with ` + "`-e`" + `. If the cluster has only one environment, commands that only read do not need it.
Durations can have days, as in ` + "`90d` or `1d12h`" + `.

`)
	_, codes, _ := strings.Cut(root.Long, "Exit codes: ")
	fmt.Fprintf(&page, "Exit codes: %s\n\nEvery command accepts these flags, but the help of an offline command lists only those that it uses:\n\n", strings.Join(strings.Fields(codes), " "))
	page.WriteString("| flag | meaning |\n|---|---|\n")
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			fmt.Fprintf(&page, "| %s | %s |\n", flagName(f), cell(f.Usage))
		}
	})
	want := page.String()
	if *update {
		if err := os.WriteFile(commandsPage, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(commandsPage); err != nil || string(got) != want {
		t.Errorf("%s is not what the code says; run: go test ./cmd/honua -run TestCommandsPage -update (%v)", commandsPage, err)
	}
}

func flagName(f *pflag.Flag) string {
	if f.Shorthand != "" {
		return "`-" + f.Shorthand + "`, `--" + f.Name + "`"
	}
	return "`--" + f.Name + "`"
}

func cell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ", "<", "&lt;").Replace(text)
}
