package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// GuardContext names the context of a command that changes a cluster. While a development cluster runs, a person who
// names no cluster probably means that one, so it asks before it changes another.
func (s *Session) GuardContext(cmd *cobra.Command) error {
	if !ChangesCluster(cmd) {
		return nil
	}
	s.NameContext()
	target, _ := s.Target() // the command reports the error when it connects
	named := s.Flags.Context != "" || s.Flags.WithEnvironment(s.Env).Address != ""
	confirmed, _ := cmd.Flags().GetBool("yes") // most commands have no such flag
	if !s.Interactive || target.Context == "" || named || confirmed {
		return nil
	}
	dev := connection.NewStore(s.Env).DevClusters()
	if len(dev) == 0 || target.Within(dev) {
		return nil
	}
	question := fmt.Sprintf("honua dev is running, but this command would change %s.\nAdd --address %s for the dev cluster, or --context %[1]s to skip this question.",
		target.Context, dev[0])
	if s.Confirm(question) != nil {
		return ErrNotConfirmed
	}
	return nil
}

// ElsewhereWarning returns a warning if commands without --address would not reach the development cluster at these
// addresses, or else "".
func (s *Session) ElsewhereWarning(dev []string) string {
	target, err := connection.Resolve(connection.Options{}, s.Env)
	var selected string
	switch {
	case err != nil:
		return fmt.Sprintf("Warning: the current context cannot be used (%v). Add --address %s to reach this cluster.", err, dev[0])
	case target.Within(dev):
		return ""
	case s.Env(connection.EnvAddress) != "":
		selected = connection.EnvAddress + " is set"
	case target.Context != "":
		selected = "the current context is " + target.Context
	default:
		return ""
	}
	return fmt.Sprintf("Warning: %s, so commands go to %s, not to this cluster.\nAdd --address %s to each command, or set %s=%[3]s.",
		selected, strings.Join(target.Addresses, ","), dev[0], connection.EnvAddress)
}
