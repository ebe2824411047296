package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// uplinkRate limits what each host sends, in the notation of tc.
const uplinkRate = "100mbit"

// linkJob is the work of the child process, which runs in a cell.
type linkJob struct {
	Program, Dir      string
	Rounds, Megabytes int
	// Release is the binary with which times are compared. Without one, the job counts the bytes of each format.
	Release string
}

// linkSamples are the results of a linkJob, by name.
type linkSamples map[string][]float64

func (s linkSamples) add(name string, value float64) { s[name] = append(s[name], value) }

// transferOnSlowLink measures ten changed parcels on three hosts with slow uplinks, in turns with the last release.
func transferOnSlowLink(ctx context.Context, b *bench) error {
	folder, err := prepareRelease(released.Newest)
	if err != nil {
		return err
	}
	samples, err := b.runLinkJob(ctx, filepath.Join(folder, "honua"))
	if err != nil {
		return err
	}
	const name = "transfer/100-Mbit/"
	b.add(name+"new-file/"+thisBuild, "%", always(50), samples[thisBuild+"/new"]...)
	b.add(name+"ten-changes/"+thisBuild, "%", always(1), samples[thisBuild+"/bytes"]...)
	b.add(name+"ten-changes/"+lastRelease, "%", goal{}, samples[lastRelease+"/bytes"]...)
	b.add(name+"ten-changes/rsync", "%", goal{}, samples["rsync"]...)
	times := [2][]float64{samples[thisBuild], samples[lastRelease]}
	b.addRatio(name+"sync-to-served", "ms", [2]string{thisBuild, lastRelease}, times, atMost(noWorse))
	return nil
}

// transferOfFormats counts the bytes that edited, inserted and deleted rows cost in each format, beside rsync.
func transferOfFormats(ctx context.Context, b *bench) error {
	samples, err := b.runLinkJob(ctx, "")
	if err != nil {
		return err
	}
	for _, format := range exportFormats() {
		for _, step := range exportSteps() {
			name := fmt.Sprint(format.sourceType, "/", step)
			b.add("transfer/"+name, "%", exportGoal(format, step), samples[name]...)
			b.add("transfer/"+name+"/rsync", "%", goal{}, samples[name+"/rsync"]...)
		}
	}
	return nil
}

// exportGoal limits the traffic of a follower, in percent of the files' size.
func exportGoal(format exportFormat, step exportStep) goal {
	isText := format.sourceType == model.TypeGeoJSON || format.sourceType == model.TypeCSV
	switch {
	case step == firstExport && isText:
		return always(50)
	case step == firstExport:
		return goal{}
	case step == rowsEdited, isText:
		return always(1)
	}
	return always(1).missedBecause("the format renumbers or moves all rows behind an inserted or deleted one")
}

func (b *bench) runLinkJob(ctx context.Context, release string) (linkSamples, error) {
	job := linkJob{Program: b.program, Dir: b.scratch, Rounds: b.rounds, Megabytes: b.parcelMegabytes, Release: release}
	encoded, err := json.Marshal(job)
	if err != nil {
		return nil, err
	}
	code, err := cell.Run(ctx, transferCommand, string(encoded))
	if err != nil {
		return nil, err
	}
	if code != 0 {
		return nil, fmt.Errorf("the child process exited with %d", code)
	}
	content, err := os.ReadFile(job.resultFile())
	if err != nil {
		return nil, err
	}
	var samples linkSamples
	err = json.Unmarshal(content, &samples)
	return samples, err
}

func (j linkJob) resultFile() string { return filepath.Join(j.Dir, "samples.json") }

// runTransfer is the child process of runLinkJob.
func runTransfer(ctx context.Context, args []string) error {
	if len(args) != 1 || !cell.Inside() {
		return errors.New("this command is started by -run transfer")
	}
	var job linkJob
	if err := json.Unmarshal([]byte(args[0]), &job); err != nil {
		return err
	}
	if err := errors.Join(harness.SetBinary(job.Program), createHosts(ctx, 2*nodeCount)); err != nil {
		return err
	}
	samples := linkSamples{}
	b := &bench{program: job.Program, rounds: job.Rounds, parcelMegabytes: job.Megabytes}
	err := b.runIn(ctx, filepath.Join(job.Dir, "cell"), func(ctx context.Context, b *bench) error {
		if job.Release == "" {
			return countExports(ctx, b, samples)
		}
		return compareOnSlowLink(ctx, b, job.Release, samples)
	})
	if err != nil {
		return err
	}
	encoded, err := json.Marshal(samples)
	if err != nil {
		return err
	}
	return os.WriteFile(job.resultFile(), encoded, 0o600)
}

func compareOnSlowLink(ctx context.Context, b *bench, release string, samples linkSamples) error {
	names := [2]string{thisBuild, lastRelease}
	var sites [2]*linkSite
	for side, program := range []string{b.program, release} {
		var err error
		sites[side], err = b.withProgram(program).startLinkSite(ctx, host(side*nodeCount))
		if err != nil {
			return err
		}
	}
	for round := range b.rounds + 1 {
		for side, site := range sites {
			if err := site.repo.commit(ctx, 0); err != nil {
				return err
			}
			cost, err := site.deploy(ctx, site.repo.message())
			if err != nil {
				return err
			}
			if round == 0 {
				samples.add(names[side]+"/new", cost.percent)
				continue
			}
			samples.add(names[side], milliseconds(cost.took))
			samples.add(names[side]+"/bytes", cost.percent)
		}
		percent, err := sites[0].rsync(ctx)
		if err != nil {
			return err
		}
		if round > 0 {
			samples.add("rsync", percent)
		}
	}
	return nil
}

func countExports(ctx context.Context, b *bench, samples linkSamples) error {
	site, err := b.startLinkSite(ctx, 0)
	if err != nil {
		return err
	}
	for _, format := range exportFormats() {
		for _, step := range exportSteps() {
			message, err := site.repo.export(ctx, format, step)
			if err != nil {
				return err
			}
			cost, err := site.deploy(ctx, message)
			if err != nil {
				return err
			}
			percent, err := site.rsync(ctx)
			if err != nil {
				return err
			}
			name := fmt.Sprint(format.sourceType, "/", step)
			samples.add(name, cost.percent)
			samples.add(name+"/rsync", percent)
		}
	}
	return nil
}

// linkSite is a cluster with TLS whose nodes each have a host. One host also has an rsync daemon.
type linkSite struct {
	cluster *harness.Cluster
	repo    *parcelRepository
	first   host
}

// startLinkSite starts a site on the hosts from first on. The nodes read the repository from disk, so that only their own
// traffic passes the interfaces.
func (b *bench) startLinkSite(ctx context.Context, first host) (*linkSite, error) {
	repo, err := newParcelRepository(ctx, b)
	if err != nil {
		return nil, err
	}
	p := repo.clusterSpec(nodeCount)
	p.policy = section{"MinimumRiskLevelForApproval": "Critical"}
	hostOf := map[*harness.Node]host{}
	cluster := harness.Start(b.t, harness.Options{
		Program: b.program, Secure: true, PollSeconds: p.pollSeconds,
		Host:         func(i int) string { return (first + host(i)).ip() },
		RepositoryOf: func(string) string { return "file://" + repo.dir + ".git" },
		Adjust: func(n *harness.Node, settings section) {
			hostOf[n] = first + host(len(hostOf))
			p.adjust(settings)
		},
		Launch: func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
			inside := hostOf[n].command(context.WithoutCancel(ctx), command.Args...) // the harness stops it
			inside.Env = command.Env
			inside.Dir = command.Dir
			return inside
		},
	})
	site := &linkSite{cluster: cluster, repo: repo, first: first}
	return site, site.startRsync(ctx, b)
}

// linkCost is the cost of a deployment.
type linkCost struct {
	took time.Duration
	// percent is the traffic of the follower that had more, relative to the size of the data files.
	percent float64
}

// deploy waits until the commit with a message is served.
func (s *linkSite) deploy(ctx context.Context, message string) (cost linkCost, err error) {
	// The client polls the first node. If that leads, the followers' interfaces carry only the cluster's own traffic.
	if leader := s.cluster.Nodes[0]; s.cluster.Leader() != leader {
		s.cluster.TransferLeader(leader)
	}
	followers := []host{s.first + 1, s.first + 2}
	begun := time.Now()
	cost.percent, err = s.percentDuring(followers, func() error {
		return synced(ctx, s.cluster.Client(), message, 100*time.Millisecond)
	})
	cost.took = time.Since(begun)
	return cost, err
}

func (s *linkSite) percentDuring(hosts []host, work func() error) (float64, error) {
	size, err := s.repo.dataBytes()
	if err != nil {
		return 0, err
	}
	traffic, err := trafficDuring(hosts, work)
	return 100 * traffic / size, err
}

// rsyncHost is the host that has the rsync daemon.
func (s *linkSite) rsyncHost() host { return s.first + 1 }

func (s *linkSite) startRsync(ctx context.Context, b *bench) error {
	dir := b.t.TempDir()
	config := filepath.Join(dir, "rsyncd.conf")
	module := fmt.Sprintf("[data]\npath = %s\nread only = no\nuid = root\ngid = root\n", b.t.TempDir())
	if err := os.WriteFile(config, []byte("reverse lookup = no\n"+module), 0o600); err != nil {
		return err
	}
	daemon := s.rsyncHost().command(ctx, "rsync", "--daemon", "--no-detach", "--config", config, "--log-file", filepath.Join(dir, "log"))
	if err := daemon.Start(); err != nil {
		return err
	}
	b.t.Cleanup(func() {
		_ = daemon.Process.Kill() // it may have exited, which Wait reports too
		_ = daemon.Wait()
	})
	harness.Eventually(b.t, harness.StartWithin, func() error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(s.rsyncHost().ip(), "873"))
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return nil
}

// rsync copies the data files from one host to another, which has their previous version. It returns the traffic as in
// linkCost.
func (s *linkSite) rsync(ctx context.Context) (percent float64, err error) {
	target := "rsync://" + s.rsyncHost().ip() + "/data/"
	command := s.first.command(ctx, "rsync", "-z", "--recursive", "--ignore-times", "--delete", s.repo.path("data")+"/", target)
	return s.percentDuring([]host{s.rsyncHost()}, func() error {
		if out, err := command.CombinedOutput(); err != nil {
			return fmt.Errorf("rsync: %w: %s", err, out)
		}
		return nil
	})
}
