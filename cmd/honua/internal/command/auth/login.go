package auth

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/network/login"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type loginFlags struct {
	name, issuerCA string
	device         bool
	port           uint16
}

// NewLoginCommand returns `honua login`.
func NewLoginCommand(s *cli.Session) *cobra.Command {
	var flags loginFlags
	command := &cobra.Command{
		Use: "login [ADDRESS]", Short: "Sign in with your organisation, and make the cluster the current context",
		Long: `Sign in with the cluster's OpenID Connect provider, and save the cluster as the current context. Later commands
refresh the session for as long as the provider allows. Without ADDRESS (a node's host:port), sign in to the current
context again.`,
		Example: "  honua login node1,node2,node3 --ca ca.pem --name production\n  honua login --device",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := makeAbsolute(&flags.issuerCA); err != nil {
				return err
			}
			if len(args) > 0 {
				s.Flags.Address = args[0]
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), s.Flags.ForOutcome())
			defer cancel()
			return logIn(ctx, s, flags)
		},
	}
	command.Flags().StringVar(&flags.name, "name", "", "name of the context (default: the first ADDRESS)")
	command.Flags().BoolVar(&flags.device, "device", false, "sign in with a code on another device, such as over SSH")
	command.Flags().Uint16Var(&flags.port, "callback-port", 0, "port of http://127.0.0.1/callback (default: the cluster's Auth.Oidc.CliCallbackPort, or any)")
	command.Flags().StringVar(&flags.issuerCA, "issuer-ca", "", "the issuer's CA certificate, a PEM file, if the system does not trust it")
	return command
}

// loginContext returns the context to sign in to. It has the earlier sign-in, if there was one.
func loginContext(s *cli.Session, name string) (string, *connection.Context, error) {
	all, err := connection.NewStore(s.Env).Load()
	if err != nil {
		return "", nil, err
	}
	o := s.Flags.WithEnvironment(s.Env)
	name = cmp.Or(name, s.Flags.Context)
	if o.Address == "" {
		name = cmp.Or(name, contextName(s, all))
		if name == "" {
			return "", nil, errors.New("name the cluster: honua login ADDRESS")
		}
		known, err := all.Get(name)
		if err != nil {
			return "", nil, err
		}
		o.Address = strings.Join(known.Addresses, ",")
	}
	c, err := newContext(connection.Options{Address: o.Address, CA: o.CA}, true)
	if err != nil {
		return "", nil, err
	}
	for _, other := range slices.Sorted(maps.Keys(all.ByName)) {
		if known := all.ByName[other]; name == "" && known.Cert+known.Token == "" && slices.Equal(known.Addresses, c.Addresses) {
			name = other
		}
	}
	name = cmp.Or(name, c.Addresses[0])
	if known := all.ByName[name]; known != nil {
		if known.Cert+known.Token != "" {
			return "", nil, fmt.Errorf("the context %s has a %s, which a sign-in would replace: honua login %s --name OTHER", name, known.Credential(), o.Address)
		}
		c.CA = cmp.Or(c.CA, known.CA)
		c.Login = known.Login
	}
	return name, c, connection.CheckContextName(name)
}

func logIn(ctx context.Context, s *cli.Session, flags loginFlags) error {
	name, saved, err := loginContext(s, flags.name)
	if err != nil {
		return err
	}
	if saved.Login != nil {
		flags.issuerCA = cmp.Or(flags.issuerCA, saved.Login.CAFile)
	}
	var token string
	target := connection.Target{Context: name, Addresses: saved.Addresses, TokenSource: func(context.Context) (string, error) { return token, nil }}
	target.TLS, err = saved.LoadTLS()
	if err != nil {
		return err
	}
	s.UseTarget(target)
	saved.Login, err = signIn(ctx, s, flags)
	if err != nil {
		return err
	}
	token = saved.Login.Token
	who, err := getIdentity(ctx, s)
	if err == nil {
		err = connection.NewStore(s.Env).Update(func(all *connection.Contexts) error {
			all.Current = name
			all.ByName[name] = saved
			return nil
		})
	}
	if err != nil {
		revoke(ctx, s, saved.Login)
		return err
	}
	announceCurrent(s, name)
	return s.Print(who, who.print)
}

// signIn asks the cluster for its issuer, and sends the person there.
func signIn(ctx context.Context, s *cli.Session, flags loginFlags) (*login.Session, error) {
	c, err := s.Client()
	if err != nil {
		return nil, err
	}
	config, err := c.Identity().GetLoginConfig(ctx, &pb.GetLoginConfigRequest{})
	switch {
	case err != nil:
		return nil, err
	case config.GetIssuer() == "":
		return nil, errors.New("this cluster has no Auth.Oidc.CliClientId: save its address, with a token or certificate if it needs one, with honua context add")
	}
	issuer := login.Client{
		Issuer: config.GetIssuer(), ID: config.GetClientId(), Secret: config.GetClientSecret(), Scopes: config.GetScopes(), Claims: config.GetClaims(), CAFile: flags.issuerCA,
	}
	if flags.device {
		return issuer.WithDevice(ctx, func(page, code string) {
			fmt.Fprintf(s.Err, "Open this page on any device, and enter the code %s:\n\n  %s\n\n", terminal.Sanitize(code), terminal.Sanitize(page))
		})
	}
	return issuer.WithBrowser(ctx, cmp.Or(flags.port, uint16(config.GetCallbackPort())), func(page string) {
		fmt.Fprintf(s.Err, "Sign in on this page, with a browser on this machine (or use --device):\n\n  %s\n\n", terminal.Sanitize(page))
		openBrowser(ctx, s, page)
	})
}

// openBrowser shows a page to a person at a terminal, or with the program in BROWSER. It may fail: the address is printed too.
func openBrowser(ctx context.Context, s *cli.Session, page string) {
	if s.Live || strings.TrimSpace(s.Env("BROWSER")) != "" {
		_ = s.OpenBrowser(ctx, page)
	}
}

// NewLogoutCommand returns `honua logout`.
func NewLogoutCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "logout", Short: "Sign out, and delete the context's credentials", Example: "  honua logout\n  honua logout --context staging", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var name string
			var before *connection.Context
			err := connection.NewStore(s.Env).Update(func(all *connection.Contexts) (err error) {
				name = contextName(s, all)
				if name == "" {
					return errors.New("there is no current context: name one with --context")
				}
				before, err = all.Get(name)
				if err == nil {
					all.ByName[name] = &connection.Context{Addresses: before.Addresses, TLS: before.TLS || before.Cert != "", CA: before.CA}
				}
				return err
			})
			if err != nil {
				return err
			}
			revoke(cmd.Context(), s, before.Login)
			fmt.Fprintf(s.Err, "Signed out of %s.\n", name)
			return nil
		},
	}
}

// revoke ends a sign-in that is not stored any more. It may be nil.
func revoke(ctx context.Context, s *cli.Session, ended *login.Session) {
	if ended == nil {
		return
	}
	if err := ended.Revoke(ctx); err != nil {
		fmt.Fprintf(s.Err, "Warning: the sign-in is deleted here, but the issuer did not revoke it: %s\n", terminal.Sanitize(err.Error()))
	}
}
