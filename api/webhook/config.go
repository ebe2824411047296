package webhook

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// errConfig says that a configuration of this package cannot be used.
var errConfig = errors.New("invalid webhook configuration")

// Proposer replicates commands, through whichever node leads.
type Proposer interface {
	// Propose returns the result of a command. A known request id gets the
	// first result again.
	Propose(ctx context.Context, requestID string, issuedAt int64, caller *pb.Caller, payload *pb.Payload) (fsm.Result, error)
}

// Config is what a Handler needs.
type Config struct {
	// Secret returns the secret with which the Git host signs. It is called for
	// every delivery, so that a changed file takes effect at once. Required.
	Secret func() (string, error)
	// Provider is the kind of Git host: github, gitlab, bitbucket, gitea,
	// forgejo or generic. If it is empty, the headers of a request decide.
	Provider string
	// Proposer stores the hint. Required.
	Proposer Proposer
	// Branches returns the branches that environments follow. Required.
	Branches func() []string
	// Logger gets the reason why a delivery was refused. Required.
	Logger *slog.Logger
	// Now measures the rates of deliveries. Default time.Now.
	Now func() time.Time
	// ClusterTime is the cluster clock, for the timestamps of signatures and requests. Default Now.
	ClusterTime func() time.Time
	// Observe counts one delivery by provider and result. Default: nothing does.
	Observe func(provider, result string)
	// Limits bound the number of deliveries. The default is defaultLimits.
	Limits Limits
}

// Validate checks the configuration and returns an error that wraps errConfig.
func (c Config) Validate() error {
	switch {
	case c.Secret == nil || c.Proposer == nil || c.Branches == nil || c.Logger == nil:
		return fmt.Errorf("%w: Secret, Proposer, Branches and Logger are required", errConfig)
	case c.Provider != "" && family(c.Provider) == nil:
		return fmt.Errorf("%w: Provider %q is not github, gitlab, bitbucket, gitea, forgejo or generic", errConfig, c.Provider)
	}
	return nil
}

// New makes a handler.
func New(c Config) (*Handler, error) {
	if err := c.Validate(); err != nil {
		return nil, err
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.ClusterTime == nil {
		c.ClusterTime = c.Now
	}
	if c.Observe == nil {
		c.Observe = func(string, string) {}
	}
	if c.Limits == (Limits{}) {
		c.Limits = defaultLimits()
	}
	return &Handler{Config: c, sources: newSources(c.Limits), accepted: c.Limits.accepted(), bodySlots: make(chan struct{}, c.Limits.AtOnce)}, nil
}
