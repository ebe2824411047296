package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

const commandsPage = "../../docs/reference/commands.md"

// The page of the commands is what the code says. go test ./cmd/honua -run TestCommandsPage -update rewrites it.
func TestCommandsPage(t *testing.T) {
	root := newRootCommand(cli.NewSession(strings.NewReader(""), nil, nil, func(string) string { return "" }))
	var page strings.Builder
	page.WriteString(`# Commands

This page lists every command of the CLI. ` + "`honua COMMAND --help`" + ` has the details and examples.

Wherever a command takes an environment, you can pass it with ` + "`-e`" + `. Commands that only read need none if the cluster has just one.
Durations can have days, as in ` + "`90d` or `1d12h`" + `.

`)
	_, codes, _ := strings.Cut(root.Long, "Exit codes: ")
	fmt.Fprintf(&page, "Exit codes: %s\n\nEvery command has these flags:\n\n", strings.Join(strings.Fields(codes), " "))
	page.WriteString("| flag | meaning |\n|---|---|\n")
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			fmt.Fprintf(&page, "| %s | %s |\n", flagName(f), cell(f.Usage))
		}
	})
	for _, group := range root.Groups() {
		fmt.Fprintf(&page, "\n## %s\n\n| command | does | flags |\n|---|---|---|\n", strings.TrimSuffix(group.Title, ":"))
		for _, command := range root.Commands() {
			if command.GroupID == group.ID {
				describe(&page, command)
			}
		}
	}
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

// describe writes a row for a command, or for each of its commands.
func describe(page *strings.Builder, command *cobra.Command) {
	if command.Hidden {
		return
	}
	if command.HasSubCommands() {
		for _, inner := range command.Commands() {
			describe(page, inner)
		}
		return
	}
	var flags []string
	command.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" {
			flags = append(flags, "`--"+f.Name+"`")
		}
	})
	use := strings.TrimSuffix(command.UseLine(), " [flags]")
	fmt.Fprintf(page, "| `%s` | %s | %s |\n", cell(use), cell(command.Short), strings.Join(flags, ", "))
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
