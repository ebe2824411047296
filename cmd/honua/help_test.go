package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestHelpShowsSwitchesWithoutValues(t *testing.T) {
	plainHelpFlag := regexp.MustCompile(`-h, --help +help for`)
	var check func(*cobra.Command)
	check = func(command *cobra.Command) {
		path := strings.Fields(command.CommandPath())[1:]
		help := honua(t, append(path, "--help")...).out
		if strings.Contains(help, "[=true") || strings.Contains(help, "(default false)") || !plainHelpFlag.MatchString(help) {
			t.Errorf("%s:\n%s", command.CommandPath(), help)
		}
		for _, subcommand := range subcommands(command) {
			check(subcommand)
		}
	}
	check(newRootCommand(testSession()))
}

func TestSimilarCommandsNameEachOther(t *testing.T) {
	for _, similar := range [][]string{
		{"deployment list", "deployment history", "environment history"},
		{"config", "settings"},
	} {
		for _, command := range similar {
			help := honua(t, strings.Fields(command+" --help")...).out
			for _, other := range similar {
				if !strings.Contains(help, "honua "+other) {
					t.Errorf("the help of %s does not name %s:\n%s", command, other, help)
				}
			}
		}
	}
}
