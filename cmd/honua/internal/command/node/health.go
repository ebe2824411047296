package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// NewHealthCommand returns `honua health`.
func NewHealthCommand(s *cli.Session) *cobra.Command {
	var address string
	command := &cobra.Command{
		Use:   "health [live|ready|gitops]",
		Short: "Check the local node's health, for container health checks",
		Long: `Check the health of the local node over HTTP. Exits with 0 if it is healthy, and with 1 if it is unhealthy or does not
respond.`,
		Example:   "  honua health ready\n  honua health gitops --http-address 127.0.0.1:5001 -o json\n  honua health --ca ca.pem",
		Args:      cobra.MatchAll(cobra.MaximumNArgs(1), cobra.OnlyValidArgs),
		ValidArgs: []string{"live", "ready", "gitops"},
		RunE: func(cmd *cobra.Command, args []string) error {
			check := "ready"
			if len(args) == 1 {
				check = args[0]
			}
			return checkHealth(cmd.Context(), s, address, check)
		},
	}
	command.Flags().StringVar(&address, "http-address", "127.0.0.1:5000", "the node's HTTP host:port")
	return command
}

func checkHealth(ctx context.Context, s *cli.Session, address, check string) error {
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForCall())
	defer cancel()
	secured, err := connection.LoadTLS(cmp.Or(s.Flags.CA, s.Env(connection.EnvCA)), "", "")
	if err != nil {
		return err
	}
	body, err := connection.GetHealth(ctx, secured, address, check)
	if err != nil && !errors.Is(err, connection.ErrUnhealthy) {
		return err
	}
	printed := s.Print(body, func(w io.Writer) error { return healthLines(w, check, body) })
	if err != nil {
		return cli.ErrReported
	}
	return printed
}

func healthLines(w io.Writer, check string, body map[string]any) error {
	if _, err := fmt.Fprintf(w, "%s: %v\n", check, body["status"]); err != nil {
		return err
	}
	noticeLines(w, body)
	components, _ := body["components"].(map[string]any)
	t := cli.NewTable(w, "COMPONENT", "STATUS")
	for _, name := range slices.Sorted(maps.Keys(components)) {
		t.Row(name, componentText(components[name]))
	}
	if len(components) == 0 {
		return nil
	}
	return t.Flush()
}

// noticeLines prints problems and remedies: why the node is not ready, what else is wrong with it, and why its services
// may be out of date. It prints a problem of several environments once.
func noticeLines(w io.Writer, body map[string]any) {
	lists := []any{body["reasons"], body["warnings"]}
	environments, _ := body["environments"].([]any)
	for _, e := range environments {
		if environment, ok := e.(map[string]any); ok {
			lists = append(lists, environment["stale"], environment["waiting"])
		}
	}
	seen := map[string]bool{}
	for _, list := range lists {
		notices, _ := list.([]any)
		for _, n := range notices {
			notice, _ := n.(map[string]any)
			line := fmt.Sprintf("! %v: %v", notice["message"], notice["remedy"])
			if !seen[line] {
				seen[line] = true
				fmt.Fprintln(w, terminal.Sanitize(line))
			}
		}
	}
}

// componentText returns a component's status as text. The status is either a word, or an object with a status and more.
func componentText(component any) string {
	object, ok := component.(map[string]any)
	if !ok {
		return fmt.Sprint(component)
	}
	var text strings.Builder
	fmt.Fprint(&text, object["status"])
	for _, key := range []string{"description", "message"} {
		if more, ok := object[key].(string); ok && more != "" {
			text.WriteString(": " + terminal.Sanitize(more))
		}
	}
	return text.String()
}
