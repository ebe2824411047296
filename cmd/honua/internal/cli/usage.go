package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// UsageError means that the command line is wrong.
type UsageError struct {
	Command *cobra.Command
	Err     error
}

func (e *UsageError) Error() string { return e.Err.Error() }

func (e *UsageError) Unwrap() error { return e.Err }

// hints say how the command is used.
func (e *UsageError) hints() []string {
	help := fmt.Sprintf("See '%s --help'.", e.Command.CommandPath())
	if e.Command.HasAvailableSubCommands() {
		return []string{help}
	}
	return []string{"Usage: " + e.Command.UseLine(), help}
}

// ExplainUsage makes wrong arguments and missing flags of a command, and of all below it, usage errors in plain words.
func ExplainUsage(command *cobra.Command) {
	if check := command.Args; check != nil {
		command.Args = func(cmd *cobra.Command, args []string) error {
			if err := check(cmd, args); err != nil {
				return &UsageError{Command: cmd, Err: wrongArguments(cmd, args)}
			}
			if missing := missingFlags(cmd); len(missing) > 0 {
				return MissingFlagsError(cmd, missing)
			}
			return nil
		}
	}
	for _, child := range command.Commands() {
		ExplainUsage(child)
	}
}

func wrongArguments(cmd *cobra.Command, args []string) error {
	if cmd.HasAvailableSubCommands() {
		meant := ""
		cmd.SuggestionsMinimumDistance = 2 // letters that may be wrong
		names := nestedCommands(cmd, args[0])
		if len(names) == 0 {
			names = cmd.SuggestionsFor(args[0])
		}
		if len(names) > 0 {
			slices.Sort(names)
			meant = "; did you mean " + strings.Join(names, " or ") + "?"
		}
		return fmt.Errorf("unknown command %q for %q%s", args[0], cmd.CommandPath(), meant)
	}
	if err := cobra.OnlyValidArgs(cmd, args); err != nil {
		return fmt.Errorf("%q is not one of %s", args[0], strings.Join(cmd.ValidArgs, ", "))
	}
	if len(args) == 0 {
		return errors.New("an argument is missing")
	}
	return fmt.Errorf("wrong number of arguments: %s", strings.Join(args, " "))
}

// nestedCommands finds a command whose group was left out, such as "deployment approve" for "approve".
func nestedCommands(parent *cobra.Command, name string) []string {
	var found []string
	for _, group := range parent.Commands() {
		for _, command := range group.Commands() {
			if command.Name() == name {
				found = append(found, group.Name()+" "+name)
			}
		}
	}
	return found
}

// missingFlags returns the required flags of a command that are not set.
func missingFlags(cmd *cobra.Command) []string {
	var missing []string
	cmd.Flags().VisitAll(func(flag *pflag.Flag) {
		if len(flag.Annotations[cobra.BashCompOneRequiredFlag]) > 0 && !flag.Changed {
			missing = append(missing, flag.Name)
		}
	})
	return missing
}

// MissingFlagsError returns the UsageError for required flags that are not set.
func MissingFlagsError(cmd *cobra.Command, flags []string) error {
	verb := "is"
	if len(flags) > 1 {
		verb = "are"
	}
	return &UsageError{Command: cmd, Err: fmt.Errorf("--%s %s required", strings.Join(flags, " and --"), verb)}
}
