package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterapply"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

var _ clusterapply.Control = (*clusterApply)(nil)

// ApplySettings reads the settings again first, because `settings apply` takes no lock, and a plan may wait long for
// its confirmation.
func (a *clusterApply) ApplySettings(ctx context.Context) error {
	inForce, err := settingsInForce(ctx, a.session, pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return stepFailure(err)
	}
	changes, err := a.facts.Cluster.Shared.Changes(inForce)
	if err != nil {
		return err
	}
	if len(changes) > 0 {
		return fmt.Errorf("somebody has changed %s since the plan was made", changes[0].Key)
	}
	_, err = pb.NewSettingsServiceClient(a.session).ApplySettings(ctx, &pb.ApplySettingsRequest{Settings: a.wanted, Reason: a.reason})
	return stepFailure(err)
}

// stepFailure keeps only the text of an API error. Otherwise the CLI would print that error alone, without the state of
// the run, and would advise a retry with --request-id.
func stepFailure(err error) error {
	if err == nil {
		return nil
	}
	return errors.New(client.Message(err))
}

// Restart is one turn of a rolling restart.
func (a *clusterApply) Restart(ctx context.Context, node string, restart func() error) error {
	r := &rolling{session: a.session, within: a.within, nodes: []string{node}}
	r.restartProcess = func(context.Context, *view.Server) error { return restart() } // the host has its own deadlines
	server, baseline, err := r.prepare(ctx, stopcheck.Member{ID: node})
	if err != nil {
		return fmt.Errorf("%s was not stopped or changed: %w", node, err)
	}
	return r.restart(ctx, server, baseline)
}

// AwaitMembers waits as a rolling restart does for a node that was down.
func (a *clusterApply) AwaitMembers(ctx context.Context, nodes []string) error {
	ctx, cancel := context.WithTimeout(ctx, a.within)
	defer cancel()
	r := &rolling{session: a.session, within: a.within}
	return r.until(ctx, func(now observation) error {
		for _, node := range nodes {
			if serverOf(now.status, node) == nil {
				return fmt.Errorf("%s has not joined the cluster; honua health ready on its host says why", node)
			}
			if err := checkRejoined(&view.Server{ID: node}, now); err != nil {
				return fmt.Errorf("%s: %w", node, err)
			}
		}
		return nil
	})
}

// AwaitNextCA calls each node on a new connection, because a node loads its TLS files a moment after they change.
func (a *clusterApply) AwaitNextCA(ctx context.Context, presented bool) error {
	target, err := a.session.Target()
	if err != nil {
		return err
	}
	certificate, err := a.dir.NextCAProbe(time.Now())
	if err != nil {
		return err
	}
	config := target.TLS.Clone()
	config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificate, nil }
	awaited := "accept"
	if presented {
		awaited = "present"
		config.RootCAs = x509.NewCertPool()
		config.RootCAs.AppendCertsFromPEM(a.facts.Directory.NextCA)
	}
	ctx, cancel := context.WithTimeout(ctx, a.within)
	defer cancel()
	for _, node := range a.dir.Nodes {
		for err := callOnce(ctx, node, config); err != nil; err = callOnce(ctx, node, config) {
			if !clock.Sleep(ctx, pollInterval) {
				return fmt.Errorf("%s does not %s a certificate of the new CA after %s: %s", node.Name, awaited, a.within, client.Message(err))
			}
		}
	}
	return nil
}

// callOnce succeeds if a node authenticates a client with this TLS configuration.
func callOnce(ctx context.Context, node nodearchive.Node, config *tls.Config) error {
	c, err := client.New(client.Config{Addresses: []string{node.Endpoint(node.Port)}, TLS: config, Timeout: 5 * time.Second})
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = pb.NewIdentityServiceClient(c).GetIdentity(ctx, &pb.GetIdentityRequest{})
	return err
}
