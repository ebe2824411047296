package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestReferenceOfCommands(t *testing.T) {
	const page = "docs/reference/commands.md"
	root := newRootCommand(testSession())
	_, exitCodes, _ := strings.Cut(root.Long, "Exit codes: ")
	pages.CheckGenerated(t, page, "exit codes", helpText(exitCodes))
	pages.CheckGenerated(t, page, "global flags", flagTable(root.PersistentFlags()))

	var sections strings.Builder
	sections.WriteString(subcommandTable(root))
	for _, command := range subcommands(root) {
		describeCommand(&sections, command, "##")
	}
	pages.CheckGenerated(t, page, "commands", sections.String())
}

func subcommands(parent *cobra.Command) []*cobra.Command {
	isHidden := func(command *cobra.Command) bool { return !command.IsAvailableCommand() }
	return slices.DeleteFunc(slices.Clone(parent.Commands()), isHidden)
}

func subcommandTable(parent *cobra.Command) string {
	var rows [][]string
	for _, command := range subcommands(parent) {
		anchor := strings.ReplaceAll(command.CommandPath(), " ", "-")
		link := fmt.Sprintf("[`%s`](#%s)", command.Name(), anchor)
		rows = append(rows, []string{link, helpText(command.Short)})
	}
	return pages.Table([]string{"command", "purpose"}, rows)
}

// describeCommand writes the section of a command, and those of the commands below it.
func describeCommand(page *strings.Builder, command *cobra.Command, heading string) {
	fmt.Fprintf(page, "\n%s %s\n", heading, command.CommandPath())
	add := func(paragraph string) { page.WriteString("\n" + strings.TrimSpace(paragraph) + "\n") }
	if !command.HasAvailableSubCommands() {
		add("Usage: `" + command.Parent().CommandPath() + " " + command.Use + "`")
	}
	if len(command.Aliases) > 0 {
		add("Aliases: " + pages.Codes(command.Aliases...))
	}
	for _, paragraph := range description(command) {
		add(paragraph)
	}
	if command.Example != "" {
		add(verbatim(exampleIndent.ReplaceAllString(command.Example, "")))
	}
	if command.HasAvailableLocalFlags() {
		add(flagTable(command.LocalFlags()))
	}
	if command.HasAvailableSubCommands() {
		add(subcommandTable(command))
	}
	for _, subcommand := range subcommands(command) {
		describeCommand(page, subcommand, "###")
	}
}

var (
	exampleIndent = regexp.MustCompile(`(?m)^  `)
	flagName      = regexp.MustCompile(`(^|[\s(])(--[a-z][a-z-]*)`)
	// alignedText matches a paragraph whose layout matters, such as a list or a table.
	alignedText = regexp.MustCompile(`(?m)^ |  `)
)

// description returns the paragraphs of a command's help.
func description(command *cobra.Command) (paragraphs []string) {
	if command.Long == "" {
		return []string{helpText(command.Short) + "."}
	}
	for paragraph := range strings.SplitSeq(command.Long, "\n\n") {
		if alignedText.MatchString(paragraph) {
			paragraphs = append(paragraphs, verbatim(paragraph))
		} else {
			paragraphs = append(paragraphs, helpText(paragraph))
		}
	}
	return paragraphs
}

// helpText returns help as Markdown, with the flags as code spans.
func helpText(text string) string { return flagName.ReplaceAllString(pages.Prose(text), "$1`$2`") }

func verbatim(text string) string { return "```text\n" + text + "\n```" }

func flagTable(flags *pflag.FlagSet) string {
	var rows [][]string
	flags.VisitAll(func(flag *pflag.Flag) {
		if !flag.Hidden {
			rows = append(rows, flagRow(flag))
		}
	})
	return pages.Table([]string{"flag", "meaning"}, rows)
}

func flagRow(flag *pflag.Flag) []string {
	argument, meaning := pflag.UnquoteUsage(flag)
	names := []string{strings.TrimSpace("--" + flag.Name + " " + argument)}
	if flag.Shorthand != "" {
		names = slices.Insert(names, 0, "-"+flag.Shorthand)
	}
	isRequired := len(flag.Annotations[cobra.BashCompOneRequiredFlag]) > 0
	if isRequired && !strings.Contains(meaning, "required") {
		meaning += " (required)"
	}
	if !slices.Contains([]string{"", "0", "false", "[]"}, flag.DefValue) {
		meaning += " (default `" + strings.Trim(flag.DefValue, "[]") + "`)"
	}
	return []string{pages.Codes(names...), helpText(meaning)}
}
