package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// PlainSwitches makes the help of all commands show a switch as --yes, where pflag would print --yes[=true|false].
func PlainSwitches(root *cobra.Command) {
	printUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		cmd.LocalFlags().VisitAll(simplifySwitch)
		cmd.InheritedFlags().VisitAll(simplifySwitch)
		return printUsage(cmd)
	})
}

// simplifySwitch hides the method IsBoolFlag of a switch's value, for which pflag prints the suffix. Parsing does not use it.
func simplifySwitch(flag *pflag.Flag) {
	if flag.Value.Type() == "bool" {
		flag.Value = struct{ pflag.Value }{flag.Value}
	}
}
