package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterapply"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// leaderWait is how long a survey waits for a leader. An interrupted run may have just restarted or founded the cluster.
const leaderWait = 20 * time.Second

// survey collects the facts from the directory, the hosts and the cluster.
func (a *clusterApply) survey(ctx context.Context) error {
	now := time.Now()
	facts := &clusterapply.Facts{Now: now, Request: a.request, Directory: clusterapply.Directory{
		Path: a.path, Unused: a.dir.Unused(now), Founding: a.dir.Founding(), Admin: a.dir.AdminCertificate(),
	}}
	hosts, err := a.fleet.Inspect(ctx)
	if err != nil {
		return err
	}
	for _, node := range a.dir.Nodes {
		archive, err := a.dir.Archive(node)
		if err != nil {
			return err
		}
		facts.Nodes = append(facts.Nodes, clusterapply.Node{
			Archive: archive, Revisions: a.dir.Revisions(node.Name), Joined: a.dir.Joined(node.Name), Host: hosts[node.Name],
		})
	}
	facts.Directory.GossipKey, err = a.dir.GossipKeyFingerprint()
	if err != nil {
		return err
	}
	a.wanted, err = parseSharedSettings(facts.Nodes[0].Archive.Files[nodearchive.SharedSettings])
	if err != nil {
		return err
	}
	a.facts = facts
	if err := a.connect(now); err != nil {
		return err
	}
	return a.surveyCluster(ctx)
}

// parseSharedSettings ignores this shell's variables, which the nodes do not have.
func parseSharedSettings(content []byte) (*pb.Settings, error) {
	loaded, err := config.ParseShared(nodearchive.SharedSettings, content, nil)
	if err != nil {
		return nil, err
	}
	return sharedSettingsOf(loaded)
}

// connect points the session at the directory's nodes, whatever the current context and the shell's variables say.
func (a *clusterApply) connect(now time.Time) error {
	options := a.session.Flags.Options
	if options.Context == "" {
		options.Address = connection.DefaultAddress // so that no context is selected; the addresses follow below
		options.CA = filepath.Join(a.path, nodearchive.CA)
	}
	env := func(name string) string {
		if options.Context == "" {
			return ""
		}
		return a.session.Env(name)
	}
	resolved, err := connection.Resolve(options, env)
	if err != nil {
		return err
	}
	if err := a.dir.CheckTarget(resolved.TLS); err != nil {
		return err
	}
	target := connection.Target{TLS: resolved.TLS, CertFile: resolved.CertFile, Token: resolved.Token, TokenSource: resolved.TokenSource}
	if options.Context+options.Cert+options.Token == "" {
		admin, err := a.dir.AdminKeyPair(now)
		if err != nil {
			return fmt.Errorf("%w\nPass an admin's credentials with --context, or with --cert and --key", err)
		}
		target.TLS.Certificates = []tls.Certificate{admin}
	}
	for _, node := range a.facts.Nodes {
		target.Addresses = append(target.Addresses, node.Endpoints()...)
	}
	a.session.UseTarget(target)
	return nil
}

// surveyCluster adds the cluster's facts, or the reason why there are none.
func (a *clusterApply) surveyCluster(ctx context.Context) error {
	facts := a.facts
	anyHost := func(condition func(clusterapply.Host) bool) bool {
		return slices.ContainsFunc(facts.Nodes, func(node clusterapply.Node) bool { return condition(node.Host) })
	}
	runs := anyHost(func(host clusterapply.Host) bool { return host.HasState && host.Service == clusterapply.Running })
	if !runs && !anyHost(func(host clusterapply.Host) bool { return host.Unreachable != "" }) {
		facts.ClusterError = "no node is running"
		return nil
	}
	deadline := time.Now().Add(leaderWait)
	cluster, err := a.observeCluster(ctx)
	for err != nil && runs && cli.ExitCode(err) != cli.ExitDenied && time.Now().Before(deadline) && clock.Sleep(ctx, time.Second) {
		cluster, err = a.observeCluster(ctx)
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case cli.ExitCode(err) == cli.ExitDenied:
		return err
	case err != nil:
		facts.ClusterError = strings.TrimSpace(client.Message(err) + ". " + a.session.ProxyHint(err))
		return nil
	}
	facts.Cluster = cluster
	facts.Directory.Shared = comparableTo(cluster.Shared, a.wanted)
	cluster.Weakened = losses(cluster.Shared.GitOps, facts.Directory.Shared.GitOps, facts.Now)
	for i, node := range facts.Nodes {
		if received, err := parseSharedSettings(node.Host.ReceivedSettings); err == nil { // otherwise it is no baseline
			facts.Nodes[i].Baseline = new(comparableTo(cluster.Shared, received))
		}
	}
	return nil
}

func (a *clusterApply) observeCluster(ctx context.Context) (*clusterapply.Cluster, error) {
	now, err := observe(ctx, a.session)
	if err != nil {
		return nil, err
	}
	if !now.HasLeader {
		return nil, errors.New("the cluster has no leader")
	}
	order, err := restartOrder(now, nil)
	if err != nil {
		return nil, err
	}
	cluster := &clusterapply.Cluster{Quorum: now.Cluster, Servers: slices.Clone(now.status.Servers)}
	slices.SortFunc(cluster.Servers, func(a, b view.Server) int { return slices.Index(order, a.ID) - slices.Index(order, b.ID) })
	cluster.Shared, err = settingsInForce(ctx, a.session, pb.Consistency_CONSISTENCY_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	status, err := cli.GetStatus(ctx, a.session, cli.ReadFlags{})
	if err != nil {
		return nil, err
	}
	cluster.RepositoryUnconfirmed = reportsOtherRepository(status)
	response, err := pb.NewClusterServiceClient(a.session).ListGossipKeys(ctx, &pb.ListGossipKeysRequest{})
	for _, node := range response.GetNodes() {
		cluster.GossipKeys = append(cluster.GossipKeys, node.GetKeys()...)
		cluster.PrimaryKeys = append(cluster.PrimaryKeys, node.GetPrimary())
	}
	return cluster, err
}
