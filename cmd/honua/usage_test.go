package main

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// Who types a command wrongly learns what is wrong, and how the command is used.
func TestWrongCommandLines(t *testing.T) {
	for line, want := range map[string]string{
		"init":                            "an argument is missing\nUsage: honua init DIR [flags]",
		"deployment approve a b":          "wrong number of arguments: a b\nUsage: honua deployment approve ID | -e ENVIRONMENT [flags]",
		"status now":                      "wrong number of arguments: now\nUsage: honua status [flags]",
		"statsu":                          `unknown command "statsu" for "honua"; did you mean status?`,
		"deployment aprove a":             `unknown command "aprove" for "honua deployment"; did you mean approve?`,
		"deployment frobnicate":           "unknown command \"frobnicate\" for \"honua deployment\"\nSee",
		"environment pause production":    "--reason is required\nUsage: honua environment pause ENVIRONMENT|--all --reason WHY [flags]",
		"approve":                         `unknown command "approve" for "honua"; did you mean capture approve or deployment approve?`,
		"rollback":                        `unknown command "rollback" for "honua"; did you mean capture rollback or deployment rollback?`,
		"plan --to main":                  "--from is required",
		"health alive":                    `"alive" is not one of live, ready, gitops`,
		"status --wrong":                  "unknown flag: --wrong\nUsage: honua status [flags]",
		"deployment approve --reason why": "an argument is missing",
	} {
		got := honua(t, strings.Fields(line)...)
		if got.code != cli.ExitError || !strings.HasPrefix(got.err, "Error: "+want) || !strings.HasSuffix(got.err, " --help'.\n") {
			t.Errorf("honua %s: exit code %d\n%s\nwant %s", line, got.code, got.err, want)
		}
	}
}
