package main

import (
	"time"

	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// globalFlags are the flags that every command has.
type globalFlags struct {
	connection.Options
	output  string
	timeout time.Duration
}

func (g *globalFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&g.Context, "context", "", "the cluster, by its name in honua context list ($"+connection.EnvContext+")")
	flags.StringVar(&g.Address, "address", "", "gRPC endpoints of nodes, host:port[,host:port…] ($"+connection.EnvAddress+", or else the context's)")
	flags.Lookup("address").DefValue = connection.DefaultAddress // only for the help: the value stays empty, so that a context can win
	flags.StringVar(&g.CA, "ca", "", "CA certificates to trust, a PEM file ($"+connection.EnvCA+")")
	flags.StringVar(&g.Cert, "cert", "", "client certificate, a PEM file ($"+connection.EnvCert+")")
	flags.StringVar(&g.Key, "key", "", "private key of the client certificate, a PEM file ($"+connection.EnvKey+")")
	flags.StringVar(&g.Token, "token", "", "access token ($"+connection.EnvToken+", which ps does not show)")
	flags.StringVarP(&g.output, "output", "o", formatTable, "output format: table, wide, json or yaml")
	flags.DurationVar(&g.timeout, "timeout", 0, "give up after this time (default 10s for a call, 5m for an outcome)")
}

// These are the times after which a command gives up, without --timeout.
const (
	callTimeout = 10 * time.Second
	waitTimeout = 5 * time.Minute
)

// forCall returns how long one call may take.
func (g *globalFlags) forCall() time.Duration {
	if g.timeout > 0 && g.timeout < callTimeout {
		return g.timeout
	}
	return callTimeout
}

// forOutcome returns how long a command waits for the outcome of a change.
func (g *globalFlags) forOutcome() time.Duration {
	if g.timeout > 0 {
		return g.timeout
	}
	return waitTimeout
}

// readFlags are the flags of commands that read.
type readFlags struct{ stale bool }

func (r *readFlags) register(flags *pflag.FlagSet) {
	flags.BoolVar(&r.stale, "stale", false, "read the node's local state, which may be stale, without asking the leader")
}

func (r readFlags) consistency() pb.Consistency {
	if r.stale {
		return pb.Consistency_CONSISTENCY_STALE
	}
	return pb.Consistency_CONSISTENCY_LINEARIZABLE
}

// writeFlags are the flags of commands that change something.
type writeFlags struct {
	requestID string
	approver  string
	reason    string
	async     bool
	exitCode  bool
}

// register adds the flags that every change has.
func (w *writeFlags) register(flags *pflag.FlagSet) {
	flags.StringVar(&w.requestID, "request-id", "", "request id for retrying a change whose outcome was unknown")
	flags.StringVar(&w.approver, "approver", "", "your name, for the audit; only needed without authentication")
}

// waits adds the flags of a change that can wait for its outcome.
func (w *writeFlags) waits(flags *pflag.FlagSet) {
	flags.BoolVar(&w.async, "async", false, "return as soon as the change is accepted, do not wait for its outcome")
	flags.BoolVar(&w.exitCode, "exit-code", false, "exit with 2 if approval is pending")
}

// id returns the request id of this change.
func (w *writeFlags) id() string {
	if w.requestID == "" {
		w.requestID = client.NewRequestID(time.Now())
	}
	return w.requestID
}
