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

	"github.com/honua-io/honua-gitops/api/auth"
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
	facts.Directory.NextCA, facts.Directory.SwitchedCA = a.dir.NextCA()
	for _, node := range a.dir.Nodes {
		archive, err := a.dir.Archive(node)
		if err != nil {
			return err
		}
		facts.Nodes = append(facts.Nodes, clusterapply.Node{Archive: archive, Revisions: a.dir.Revisions(node.Name), Joined: a.dir.Joined(node.Name)})
	}
	hosts, err := a.fleet.Inspect(ctx, clusterapply.ComparedFiles(facts.Nodes[0].Archive))
	if err != nil {
		return err
	}
	for i, node := range a.dir.Nodes {
		facts.Nodes[i].Host = hosts[node.Name]
	}
	if a.identifiesOnHost() {
		if err := a.fleet.Identify(ctx, a.request.Upgrade, hosts); err != nil {
			return err
		}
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
		// A move to a new CA replaces the certificate during the run.
		target.TLS.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			current, err := a.dir.AdminKeyPair(time.Now())
			return &current, err
		}
		a.facts.Caller.FromDirectory = true
	}
	if len(target.TLS.Certificates) > 0 && target.Token == "" && target.TokenSource == nil {
		certificate := target.TLS.Certificates[0].Leaf
		a.facts.Caller.Name = certificate.Subject.CommonName
		a.facts.Caller.Authentication = auth.ByCertificate
		a.facts.Caller.Certificate = certificate
	} else {
		a.facts.Caller.Authentication = auth.ByToken // until the cluster says more
	}
	for _, node := range a.facts.Nodes {
		target.Addresses = append(target.Addresses, node.Endpoints()...)
	}
	a.session.UseTarget(target)
	a.session.Close() // an earlier connection may rely on a CA that the run has retired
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
		return fmt.Errorf("%w\nThe command needs an admin: pass the credentials of one with --context, or with --cert and --key", err)
	case err != nil:
		facts.ClusterError = strings.TrimSpace(client.Message(err) + ". " + a.session.ProxyHint(err))
		return nil
	}
	facts.Cluster = cluster
	facts.Directory.Shared = comparableTo(cluster.Shared, a.wanted)
	cluster.Weakened = losses(cluster.Shared.GitOps, facts.Directory.Shared.GitOps, facts.Now)
	for i, node := range facts.Nodes {
		if received, err := parseSharedSettings(node.Host.Received.Settings); err == nil { // otherwise it is no baseline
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
	cluster := &clusterapply.Cluster{Quorum: now.Cluster, Servers: slices.Clone(now.status.Servers), Format: now.status.Format}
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
	if err := a.observeGossipKeys(ctx, cluster); err != nil {
		return nil, err
	}
	identity, err := pb.NewIdentityServiceClient(a.session).GetIdentity(ctx, &pb.GetIdentityRequest{})
	if err != nil {
		return nil, err
	}
	a.facts.Caller.Name = identity.GetName()
	a.facts.Caller.Authentication = identity.GetAuthentication()
	a.facts.Caller.Groups = identity.GetGroups()
	cluster.Unserved, err = a.observeLayers(ctx, cluster.Servers)
	return cluster, err
}

func (a *clusterApply) observeGossipKeys(ctx context.Context, cluster *clusterapply.Cluster) error {
	response, err := pb.NewClusterServiceClient(a.session).ListGossipKeys(ctx, &pb.ListGossipKeysRequest{})
	if err != nil {
		return err
	}
	for _, node := range response.GetNodes() {
		cluster.GossipKeys = append(cluster.GossipKeys, node.GetKeys()...)
		cluster.PrimaryKeys = append(cluster.PrimaryKeys, node.GetPrimary())
	}
	if len(cluster.GossipKeys) == 0 { // unknown is not the same as none
		a.session.Close() // so that the next attempt may reach another node
		return errors.New("no node has listed its gossip keys")
	}
	return nil
}

// observeLayers probes the layers of each node. It gives a node that serves nothing yet a moment, because it may be new.
func (a *clusterApply) observeLayers(ctx context.Context, servers []view.Server) (map[string][]string, error) {
	unserved := map[string][]string{}
	deadline := time.Now().Add(leaderWait)
	for _, environment := range servedEnvironments(servers) {
		probes, err := a.probeLayers(ctx, environment)
		for err == nil && slices.ContainsFunc(probes, servesNothing) && time.Now().Before(deadline) && clock.Sleep(ctx, time.Second) {
			probes, err = a.probeLayers(ctx, environment)
		}
		if err != nil {
			return nil, err
		}
		for _, probe := range probes {
			unserved[probe.GetNodeId()] = append(unserved[probe.GetNodeId()], unservedLayers(environment, probe)...)
		}
	}
	return unserved, nil
}

func (a *clusterApply) probeLayers(ctx context.Context, environment string) ([]*pb.NodeDrift, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	response, err := pb.NewEnvironmentServiceClient(a.session).CheckDrift(ctx, &pb.CheckDriftRequest{Environment: environment})
	return response.GetNodes(), err
}

// servedEnvironments returns the environments that some node serves.
func servedEnvironments(servers []view.Server) (environments []string) {
	for _, server := range servers {
		for _, served := range server.Serves {
			if served.ActivationIndex > 0 && !slices.Contains(environments, served.Environment) {
				environments = append(environments, served.Environment)
			}
		}
	}
	return environments
}

func servesNothing(probe *pb.NodeDrift) bool {
	return probe.GetError() == "" && probe.GetDigest() == ""
}

// unservedLayers describes what a node cannot serve of an environment.
func unservedLayers(environment string, probe *pb.NodeDrift) (problems []string) {
	details := "Details: honua environment drift " + environment
	if probe.GetError() != "" {
		return []string{fmt.Sprintf("its layers of %s were not checked: %s", environment, probe.GetError())}
	}
	if servesNothing(probe) {
		return []string{fmt.Sprintf("it serves nothing of %s yet. %s", environment, details)}
	}
	for _, found := range probe.GetFindings() {
		if breaksLayers(found) {
			problems = append(problems, fmt.Sprintf("it cannot serve %s of %s: %s. %s", found.GetObject(), environment, found.GetMessage(), details))
		}
	}
	return problems
}
