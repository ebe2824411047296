package cli

import (
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/internal/syntax/duration"
)

// AcceptDays makes every duration flag of a command, and of all below it, accept days, as in 90d.
func AcceptDays(command *cobra.Command) {
	extend := func(flag *pflag.Flag) {
		if flag.Value.Type() == "duration" {
			flag.Value = daysValue{flag.Value}
			flag.DefValue = flag.Value.String()
		}
	}
	command.Flags().VisitAll(extend)
	command.PersistentFlags().VisitAll(extend)
	for _, child := range command.Commands() {
		AcceptDays(child)
	}
}

// daysValue wraps the value of a duration flag.
type daysValue struct{ pflag.Value }

func (v daysValue) Set(text string) error {
	d, err := duration.ParseUnits(text)
	if err != nil {
		return err
	}
	return v.Value.Set(d.String())
}

func (v daysValue) String() string {
	if text := v.Value.String(); text != "0s" {
		return text
	}
	return "0" // the help omits this default
}
