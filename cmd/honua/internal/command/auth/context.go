package auth

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// NewContextCommand returns `honua context`.
func NewContextCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("context", "Manage named connections to clusters",
		cli.Offline(newContextListCommand(s)), cli.Offline(newContextUseCommand(s)), newContextAddCommand(s), newContextRemoveCommand(s))
}

// contextView is a context without its secrets.
type contextView struct {
	Name       string   `json:"name"`
	Current    bool     `json:"current"`
	Addresses  []string `json:"addresses"`
	Credential string   `json:"credential"`
}

func newContextListCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the contexts", Example: "  honua context list", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			all, err := connection.NewStore(s.Env).Load()
			if err != nil {
				return err
			}
			views := []contextView{}
			for _, name := range slices.Sorted(maps.Keys(all.ByName)) {
				views = append(views, contextView{name, name == contextName(s, all), all.ByName[name].Addresses, all.ByName[name].Credential()})
			}
			return s.Print(map[string]any{"contexts": views}, func(w io.Writer) error {
				t := cli.NewTable(w, "NAME", "CURRENT", "ADDRESSES", "CREDENTIAL")
				for _, c := range views {
					t.Row(c.Name, cli.YesNo(c.Current), strings.Join(c.Addresses, ","), c.Credential)
				}
				return t.Flush()
			})
		},
	}
}

// contextName returns the name of the context that a command means, or "".
func contextName(s *cli.Session, all *connection.Contexts) string {
	return cmp.Or(s.Flags.Context, s.Env(connection.EnvContext), all.Current)
}

func newContextUseCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "use NAME", Short: "Switch to a context", Example: "  honua context use production", Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			err := connection.NewStore(s.Env).Update(func(all *connection.Contexts) error {
				all.Current = args[0]
				_, err := all.Get(args[0])
				return err
			})
			if err == nil {
				announceCurrent(s, args[0])
			}
			return err
		},
	}
}

// announceCurrent names the new current context, and the variables that would keep it from being used.
func announceCurrent(s *cli.Session, name string) {
	fmt.Fprintf(s.Err, "The current context is %s.\n", name)
	for _, variable := range []string{connection.EnvContext, connection.EnvAddress, connection.EnvToken, connection.EnvCert} {
		if s.Env(variable) != "" {
			fmt.Fprintf(s.Err, "Warning: %s is set, and wins over it.\n", variable)
		}
	}
}

func newContextAddCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "add NAME [ADDRESS]", Short: "Save a cluster's endpoints and credentials as a context",
		Long: `Save --address, --ca, --cert, --key and --token, or their environment variables, as a named context. The first context
becomes the current one.`,
		Example: "  honua context add production node1,node2,node3 --ca ca.pem --cert admin.pem --key admin.key\n  honua context add dev 127.0.0.1:7700",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			name := args[0]
			options := s.Flags.WithEnvironment(s.Env)
			if len(args) > 1 {
				options.Address = args[1]
			}
			added, err := newContext(options, options.Token != "")
			if err := cmp.Or(connection.CheckContextName(name), err); err != nil {
				return err
			}
			first := false
			err = connection.NewStore(s.Env).Update(func(all *connection.Contexts) error {
				if all.ByName[name] != nil {
					return fmt.Errorf("the context %s exists: choose another name, or first: honua context remove %[1]s", name)
				}
				first = len(all.ByName) == 0
				if first {
					all.Current = name
				}
				all.ByName[name] = added
				return nil
			})
			switch {
			case err != nil:
			case first:
				announceCurrent(s, name)
			default:
				fmt.Fprintf(s.Err, "Added. To switch to it: honua context use %s\n", name)
			}
			return err
		},
	}
}

// newContext returns a context whose files are found from any folder. Tokens leave this machine only with TLS.
func newContext(o connection.Options, withTokens bool) (*connection.Context, error) {
	if strings.Contains(o.Address, "://") {
		return nil, fmt.Errorf("%q is a URL: write the node's gRPC host:port, such as node1.example.org:7700", o.Address)
	}
	addresses, err := connection.ParseAddresses(o.Address)
	if err != nil {
		return nil, err
	}
	c := &connection.Context{Addresses: addresses, CA: o.CA, Cert: o.Cert, Key: o.Key, Token: o.Token}
	c.TLS = withTokens && slices.ContainsFunc(addresses, func(a string) bool { return !connection.Loopback(a) })
	if err := makeAbsolute(&c.CA, &c.Cert, &c.Key); err != nil {
		return nil, err
	}
	_, err = c.LoadTLS()
	return c, err
}

func makeAbsolute(paths ...*string) (err error) {
	for _, path := range paths {
		if *path != "" && err == nil {
			*path, err = filepath.Abs(*path)
		}
	}
	return err
}

func newContextRemoveCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "remove NAME", Short: "Sign out of a context, and delete it", Example: "  honua context remove staging", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var removed *connection.Context
			err := connection.NewStore(s.Env).Update(func(all *connection.Contexts) (err error) {
				removed, err = all.Get(args[0])
				delete(all.ByName, args[0])
				if all.Current == args[0] {
					all.Current = ""
				}
				return err
			})
			if err != nil {
				return err
			}
			revoke(cmd.Context(), s, removed.Login)
			fmt.Fprintf(s.Err, "The context %s is removed.\n", args[0])
			return nil
		},
	}
}
