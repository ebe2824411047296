package cli

import (
	"errors"
	"math"
	"regexp"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var (
	errDuration = errors.New("write a duration such as 90d, 12h, 1h30m or 10s, of at most 292 years")
	leadingDays = regexp.MustCompile(`^([0-9.]+)d([0-9].*)?$`)
)

// ParseDuration reads a Go duration that may begin with days of 24 hours, such as 90d or 1d12h.
func ParseDuration(text string) (time.Duration, error) {
	days := "0"
	if match := leadingDays.FindStringSubmatch(text); match != nil {
		days = match[1]
		text = "0s" + match[2]
	}
	daysAsHours, err := time.ParseDuration(days + "h")
	if err != nil {
		return 0, errDuration
	}
	rest, err := time.ParseDuration(text)
	if err != nil || daysAsHours > (math.MaxInt64-max(rest, 0))/24 {
		return 0, errDuration
	}
	return 24*daysAsHours + rest, nil
}

// AcceptDays makes every duration flag of a command, and of all below it, accept what ParseDuration reads.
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
	d, err := ParseDuration(text)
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
