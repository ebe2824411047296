package cli

import (
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// GlobalFlags are the flags that every command has.
type GlobalFlags struct {
	connection.Options
	Output  string
	Timeout time.Duration
}

// Register adds the flags to a set.
func (g *GlobalFlags) Register(flags *pflag.FlagSet) {
	flags.StringVar(&g.Context, "context", "", "the cluster, by its name in honua context list ($"+connection.EnvContext+")")
	flags.StringVar(&g.Address, "address", "", "gRPC endpoints of nodes, host:port[,host:port…] ($"+connection.EnvAddress+", or else the context's)")
	flags.Lookup("address").DefValue = connection.DefaultAddress // only for the help: the value stays empty, so that a context can win
	flags.StringVar(&g.CA, "ca", "", "CA certificates to trust, a PEM file ($"+connection.EnvCA+")")
	flags.StringVar(&g.Cert, "cert", "", "client certificate, a PEM file ($"+connection.EnvCert+")")
	flags.StringVar(&g.Key, "key", "", "private key of the client certificate, a PEM file ($"+connection.EnvKey+")")
	flags.StringVar(&g.Token, "token", "", "access token ($"+connection.EnvToken+", which ps does not show)")
	flags.StringVarP(&g.Output, "output", "o", FormatTable, "output format: table, wide, json or yaml")
	flags.DurationVar(&g.Timeout, "timeout", 0, "give up after this time (default 10s for a call, 5m for an outcome)")
}

// These are the times after which a command gives up, without --timeout.
const (
	callTimeout = 10 * time.Second
	WaitTimeout = 5 * time.Minute
)

// ForCall returns how long one call may take.
func (g *GlobalFlags) ForCall() time.Duration {
	if g.Timeout > 0 && g.Timeout < callTimeout {
		return g.Timeout
	}
	return callTimeout
}

// ForOutcome returns how long a command waits for the outcome of a change.
func (g *GlobalFlags) ForOutcome() time.Duration {
	if g.Timeout > 0 {
		return g.Timeout
	}
	return WaitTimeout
}

// ReadFlags are the flags of commands that read.
type ReadFlags struct{ Stale bool }

// Register adds the flags to a set.
func (r *ReadFlags) Register(flags *pflag.FlagSet) {
	flags.BoolVar(&r.Stale, "stale", false, "read the node's local state, which may be stale, without asking the leader")
}

// Consistency returns the consistency that the flags ask for.
func (r ReadFlags) Consistency() pb.Consistency {
	if r.Stale {
		return pb.Consistency_CONSISTENCY_STALE
	}
	return pb.Consistency_CONSISTENCY_LINEARIZABLE
}

// WriteFlags are the flags of commands that change something.
type WriteFlags struct {
	RequestID string
	Approver  string
	Reason    string
	Comment   string
	Override  bool
	Async     bool
	ExitCode  bool
}

// Register adds the flags that every change has.
func (w *WriteFlags) Register(flags *pflag.FlagSet) {
	flags.StringVar(&w.RequestID, "request-id", "", "request id for retrying a change whose outcome was unknown")
	flags.StringVar(&w.Approver, "approver", "", "your name, for the audit; only needed without authentication")
}

// RegisterWait adds the flags of a change that can wait for its outcome.
func (w *WriteFlags) RegisterWait(flags *pflag.FlagSet) {
	flags.BoolVar(&w.Async, "async", false, "return as soon as the change is accepted, do not wait for its outcome")
	flags.BoolVar(&w.ExitCode, "exit-code", false, "exit with 2 if approval is pending")
}

// RequireReason adds --reason to a command that must have one.
func (w *WriteFlags) RequireReason(command *cobra.Command) {
	command.Flags().StringVar(&w.Reason, "reason", "", "why (required)")
	RequireFlag(command, "reason")
}

// RegisterOverride adds --override and its --reason. effect says what the flag does. Call CheckOverride before the change.
func (w *WriteFlags) RegisterOverride(flags *pflag.FlagSet, effect string) {
	flags.BoolVar(&w.Override, "override", false, effect+" (for admins; audited)")
	flags.StringVar(&w.Reason, "reason", "", "why; required with --override")
}

// CheckOverride refuses an override without a reason.
func (w *WriteFlags) CheckOverride() error {
	if w.Override && w.Reason == "" {
		return errors.New("--override needs a --reason; it is written to the audit trail")
	}
	return nil
}

// RegisterApproval adds the flags of a command that approves something. overrideEffect is as for RegisterOverride.
func (w *WriteFlags) RegisterApproval(flags *pflag.FlagSet, overrideEffect string) {
	flags.StringVar(&w.Comment, "comment", "", "a comment for the audit")
	w.RegisterOverride(flags, overrideEffect)
	w.Register(flags)
	w.RegisterWait(flags)
}

// ID returns the request id that the user passed to retry an earlier command, or "" if there is none. ID does not
// generate an id, but leaves that to the API client. The client can rule out that an earlier run executed the request
// only if it has generated the id itself.
func (w *WriteFlags) ID() string { return w.RequestID }
