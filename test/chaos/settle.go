//go:build linux

package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/chaos/clients"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// settleWithin is how long a cluster may take, once everything is healed, to serve a last commit everywhere.
const settleWithin = 90 * time.Second

// ready returns nil when every node serves every environment.
func (r *round) ready(ctx context.Context) error {
	for _, n := range r.cluster.Nodes {
		if err := n.Ready(ctx); err != nil {
			return err
		}
	}
	for _, e := range environments() {
		known, err := r.cluster.Environment(e.Name)
		if err != nil {
			return err
		}
		for _, n := range r.cluster.Nodes {
			if err := n.Serves(e.Name, known.GetActiveDigest()); err != nil || known.GetActiveDigest() == "" {
				return fmt.Errorf("%s: nothing of %s is served: %w", n.ID, e.Name, err)
			}
		}
	}
	return nil
}

// approveUntil approves every deployment that waits, as two people, until check returns nil.
func (r *round) approveUntil(ctx context.Context, within time.Duration, check func(context.Context) error) error {
	return harness.Await(ctx, within, func() error {
		err := check(ctx)
		if err == nil {
			return nil
		}
		return errors.Join(err, r.approve(ctx))
	})
}

func (r *round) approve(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for _, e := range environments() {
		list, err := r.cluster.Client().Deployments().ListDeployments(ctx, &pb.ListDeploymentsRequest{Environment: e.Name, PageSize: 20})
		if err != nil {
			return err
		}
		for _, d := range list.GetDeployments() {
			if d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
				continue
			}
			for i, who := range []string{"gina", "hugo"} {
				call := history.Call{
					Client: 20 + i, Kind: history.Approve, Environment: e.Name, Deployment: d.GetId(), Actor: who,
					RequestID: client.NewRequestID(time.Now()), Called: time.Since(r.begun),
				}
				_, err := r.cluster.Client().Deployments().ApproveDeployment(ctx, &pb.ApproveDeploymentRequest{
					RequestId: call.RequestID, Id: d.GetId(), Approver: who, AcceptedKeys: clients.ReasonKeys(d),
				})
				// A refusal only means that the deployment has moved on. The next check shows it.
				call.Returned = time.Since(r.begun)
				call.Outcome = clients.OutcomeOf(err)
				r.calls.Write(call)
			}
		}
	}
	return nil
}

// settle waits until a healed cluster is at rest and serves a last commit, then ends its nodes.
func (r *round) settle(ctx context.Context) ([]history.End, error) {
	for _, e := range environments() {
		bounded, cancel := context.WithTimeout(ctx, settleWithin)
		_, err := r.cluster.Client().Environments().ResumeEnvironment(bounded, &pb.ResumeEnvironmentRequest{Environment: e.Name, Actor: "gina", Force: true})
		cancel()
		if err != nil {
			return nil, fmt.Errorf("I14: nothing is wrong any more, and a command does not commit: %w", err)
		}
	}
	if err := r.deployEverywhere(ctx, "The end"); err != nil {
		return nil, err
	}
	if err := r.checkProgress(ctx); err != nil {
		return nil, err
	}
	ends, err := r.ends(ctx)
	return ends, errors.Join(err, r.stop())
}

// deployEverywhere commits a title to each environment, and waits until the cluster is at rest.
func (r *round) deployEverywhere(ctx context.Context, title string) error {
	var newest string
	for _, e := range environments() {
		newest = r.cluster.Repo.SetTitle(e.Name, title)
	}
	if err := r.approveUntil(ctx, settleWithin, func(ctx context.Context) error { return r.rested(ctx, newest) }); err != nil {
		return fmt.Errorf("nothing is wrong any more, and the last commit is not served: %w", err)
	}
	return nil
}

// checkProgress does the faults that expect progress, one at a time. After each, every node has to catch up.
func (r *round) checkProgress(ctx context.Context) error {
	var observers sync.WaitGroup
	defer observers.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	observers.Go(func() { r.leaders.follow(ctx) })
	observers.Go(func() { clients.Poll(ctx, r.cluster.Nodes, environments(), r.polls, r.begun) })
	for _, kind := range schedule.Kinds() {
		if !kind.ChecksProgress() || !slices.Contains(r.Kinds, kind) {
			continue
		}
		fault := schedule.Fault{Number: -1, Kind: kind, At: time.Since(r.begun), Node: int(r.Seed % uint64(r.Nodes)), Seed: r.Seed}
		if err := r.doer.Run(ctx, []schedule.Fault{fault}); err != nil {
			return err
		}
		if err := r.deployEverywhere(ctx, "After "+string(kind)); err != nil {
			return err
		}
	}
	return nil
}

// rested returns nil when every node serves the last commit of each environment and nothing is under way.
func (r *round) rested(ctx context.Context, newest string) error {
	for _, e := range environments() {
		known, err := r.cluster.Environment(e.Name)
		if err != nil {
			return err
		}
		switch {
		case known.GetLatestCommit() != newest:
			return fmt.Errorf("%s has seen %.8s, not %.8s", e.Name, known.GetLatestCommit(), newest)
		case known.GetOperation() != nil:
			return fmt.Errorf("%s is busy: %v", e.Name, known.GetOperation())
		case known.GetSyncStatus() != pb.SyncStatus_SYNC_STATUS_SYNCED:
			return fmt.Errorf("%s is %v: %v", e.Name, known.GetSyncStatus(), known.GetCurrentDeployment())
		case known.GetHealth() != pb.Health_HEALTH_HEALTHY:
			return fmt.Errorf("%s is %v: %s", e.Name, known.GetHealth(), known.GetHealthMessage())
		}
	}
	data, err := r.cluster.Client().DataFiles().ListDataFiles(ctx, &pb.ListDataFilesRequest{})
	for _, f := range data.GetFiles() {
		lacks := func(n *harness.Node) bool { return !slices.Contains(f.GetNodes(), n.ID) }
		if f.GetRemovedAtMs() == 0 && slices.ContainsFunc(r.cluster.Nodes, lacks) {
			return fmt.Errorf("I20: only %v have %s (%.8s)", f.GetNodes(), f.GetPath(), f.GetSha256())
		}
	}
	return errors.Join(err, r.ready(ctx))
}

// ends waits until all nodes are at the same index, and returns the hash of each node's state there, and its voters.
func (r *round) ends(ctx context.Context) (ends []history.End, err error) {
	return ends, harness.Await(ctx, settleWithin, func() error {
		ends = nil
		for _, n := range r.cluster.Nodes {
			index, hash, err := n.StateHash(ctx)
			if err != nil {
				return err
			}
			voters, err := votersOf(ctx, n)
			if err != nil {
				return err
			}
			ends = append(ends, history.End{Node: n.ID, Index: index, Hash: hash, Voters: voters})
			if ends[0].Index != index {
				return fmt.Errorf("the nodes are at different indexes: %v", ends)
			}
		}
		return nil
	})
}

// votersOf returns the voters in a node's own Raft configuration, sorted.
func votersOf(ctx context.Context, n *harness.Node) (ids []string, err error) {
	status, err := n.Status(ctx)
	for _, server := range status.GetServers() {
		if server.GetVoter() {
			ids = append(ids, server.GetId())
		}
	}
	slices.Sort(ids)
	return ids, err
}

// stop ends all nodes with SIGTERM, and reports those that fail to end by it.
func (r *round) stop() error {
	if err := r.unsupervise(); err != nil {
		return err
	}
	var all sync.WaitGroup
	errs := make([]error, len(r.cluster.Nodes))
	for i, n := range r.cluster.Nodes {
		all.Go(func() {
			if err := n.End(syscall.SIGTERM); err != nil {
				errs[i] = fmt.Errorf("%s did not end in order: %w", n.ID, err)
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
