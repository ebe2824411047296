package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// lookEvery returns the pause between two requests for what a node serves. Each answer costs the node about ten
// microseconds for each environment.
func lookEvery(environments int) time.Duration {
	return 20*time.Millisecond + time.Duration(environments)*250*time.Microsecond
}

// environments measures commits that change all environments, for several numbers of environments.
func environments(counts ...int) func(context.Context, *bench) error {
	return func(ctx context.Context, b *bench) error {
		for _, count := range counts {
			if err := b.touchAll(ctx, count); err != nil {
				return fmt.Errorf("%d environments: %w", count, err)
			}
		}
		return nil
	}
}

func (b *bench) touchAll(ctx context.Context, count int) error {
	var names []string
	for i := range count {
		names = append(names, environmentName(i))
	}
	repo, err := newRepositoryOf(b.t, names[0], inEach(names))
	if err != nil {
		return err
	}
	cluster, err := b.startCluster(ctx, clusterSpec{repository: repo.httpURL(), environments: names, pollSeconds: neverSeconds})
	if err != nil {
		return err
	}
	defer cluster.stop()
	if _, err := cluster.awaitAll(ctx, 0); err != nil {
		return err
	}
	var times, memory []float64
	for round := range b.rounds {
		took, err := cluster.touch(ctx, repo, fmt.Sprintf("Touched %d times", round))
		if err != nil {
			return err
		}
		times = append(times, milliseconds(took))
	}
	for _, n := range cluster.Nodes {
		memory = append(memory, rssOf(n.PID()))
	}
	name := fmt.Sprintf("environments/%d", count)
	b.add(name+"/touched-by-one-commit", "ms", timeOfRelease(), times...)
	b.add(name+"/rss-of-each-node", "MB", goal{}, memory...)
	return nil
}

// inEach returns the files of the example, for each of these environments.
func inEach(names []string) func() ([]scaffold.File, error) {
	return func() ([]scaffold.File, error) {
		files, err := fileExample()
		if err != nil {
			return nil, err
		}
		var all []scaffold.File
		for _, f := range files {
			rest, ok := strings.CutPrefix(f.Path, "environments/development/")
			if !ok {
				continue
			}
			for _, name := range names {
				content := strings.ReplaceAll(string(f.Content), "development", name)
				all = append(all, scaffold.File{Path: "environments/" + name + "/" + rest, Content: []byte(content)})
			}
		}
		return all, nil
	}
}

// touch commits a change to every environment and requests a sync. It measures from the request until every node serves
// all changes.
func (c *running) touch(ctx context.Context, repo *repository, title string) (time.Duration, error) {
	all, err := c.client(0)
	if err != nil {
		return 0, err
	}
	defer all.Close()
	before, err := c.awaitAll(ctx, 0)
	if err != nil {
		return 0, err
	}
	for path, content := range repo.files {
		if strings.HasSuffix(path, "/metadata.json") {
			repo.files[path] = retitled(content, title)
		}
	}
	repo.commit(title)
	clock.Sleep(ctx, 500*time.Millisecond)
	begun := time.Now()
	if _, err := all.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: c.Environments[0]}); err != nil {
		return 0, err
	}
	if _, err := c.awaitAll(ctx, before); err != nil {
		return 0, err
	}
	took := time.Since(begun)
	return took, c.awaitCompleted(ctx)
}

// retitled returns a metadata.json with another first title.
func retitled(content, title string) string {
	const key = `"title": "`
	from := strings.Index(content, key) + len(key)
	to := from + strings.IndexByte(content[from:], '"')
	return content[:from] + title + content[to:]
}

// awaitAll waits until every node serves every environment with an activation index above after. It returns the highest
// index.
func (c *running) awaitAll(ctx context.Context, after uint64) (newest uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, readyWithin)
	defer cancel()
	var waiting sync.WaitGroup
	found := make([]uint64, len(c.Nodes))
	errs := make([]error, len(c.Nodes))
	for i, n := range c.Nodes {
		waiting.Go(func() { found[i], errs[i] = awaitNewer(ctx, n, len(c.Environments), after) })
	}
	waiting.Wait()
	for _, index := range found {
		newest = max(newest, index)
	}
	return newest, errors.Join(errs...)
}

func awaitNewer(ctx context.Context, n *harness.Node, count int, after uint64) (uint64, error) {
	for {
		newer, newest, err := countNewer(ctx, n, after)
		if err == nil && newer == count {
			return newest, nil
		}
		if !clock.Sleep(ctx, lookEvery(count)) {
			return 0, fmt.Errorf("%s serves %d of %d environments: %w", n.ID, newer, count, errors.Join(err, ctx.Err()))
		}
	}
}

// countNewer returns for how many environments a node serves an activation index above after.
func countNewer(ctx context.Context, n *harness.Node, after uint64) (count int, newest uint64, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.HTTP+"/health/ready", nil)
	if err != nil {
		return 0, 0, err
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, 0, err
	}
	var document struct {
		Environments []struct{ ServedIndex uint64 }
	}
	err = errors.Join(json.NewDecoder(answer.Body).Decode(&document), drain(answer.Body))
	for _, e := range document.Environments {
		if e.ServedIndex > after {
			count++
		}
		newest = max(newest, e.ServedIndex)
	}
	return count, newest, err
}

// awaitCompleted waits until the deployments of all environments are completed.
func (c *running) awaitCompleted(ctx context.Context) error {
	all, err := c.client(0)
	if err != nil {
		return err
	}
	defer all.Close()
	for {
		answer, err := all.Environments().ListEnvironments(ctx, &pb.ListEnvironmentsRequest{})
		if err != nil {
			return err
		}
		under := 0
		for _, e := range answer.GetEnvironments() {
			if e.GetCurrentDeployment().GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED {
				under++
			}
		}
		if under == 0 {
			return nil
		}
		if !clock.Sleep(ctx, lookEvery(len(c.Environments))) {
			return fmt.Errorf("%d deployments are under way: %w", under, ctx.Err())
		}
	}
}
