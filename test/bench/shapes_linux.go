package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// growthLimit is the goal for the CPU time and the memory of ten times the input.
	growthLimit = 12
	// fewerColumnsLimit is the goal for the CPU time of some columns, as a multiple of that of all.
	fewerColumnsLimit = 1.5
)

// shapeRun is the measurement of one shape at one size.
type shapeRun struct {
	*tableRun

	shape shape
	size  int
	// tree is the author's clone, which the node follows.
	tree *harness.Repo
	// version counts the changes of the data files.
	version int
	node    *running
	jobs    []*timedJob
}

// timedJob is one use of a feature, with what it cost in each round.
type timedJob struct {
	name        string
	cpu, memory []float64
	others      []reference
}

// reference is a job with which another one is compared: a peer's, or the same one with all columns.
type reference struct {
	label string
	job   string
	goal  goal
}

// allShapes times each feature through each interface. It measures CPU time, which depends little on the machine's load.
func allShapes(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, func(database *tableRun, ctx context.Context) (err error) {
		for _, s := range shapes() {
			if !b.shapes.MatchString(s.name) {
				continue
			}
			if problem := measureShape(ctx, database, s); problem != nil {
				err = errors.Join(err, fmt.Errorf("%s: %w", s.name, problem))
			}
		}
		return err
	})
}

func measureShape(ctx context.Context, database *tableRun, s shape) error {
	small := &shapeRun{shape: s, size: s.size}
	large := &shapeRun{shape: s, size: shapeGrowth * s.size}
	for _, r := range []*shapeRun{small, large} {
		dir := filepath.Join(database.scratch, fmt.Sprint(s.name, r.size))
		err := database.runIn(ctx, dir, func(ctx context.Context, b *bench) error {
			r.tableRun = &tableRun{bench: b, server: database.server, admin: database.admin}
			return r.measure(ctx)
		})
		if err := errors.Join(err, os.RemoveAll(dir)); err != nil {
			return err
		}
	}
	large.report(small)
	return nil
}

func (r *shapeRun) measure(ctx context.Context) error {
	if err := r.timeLocalCommands(ctx); err != nil || r.shape.isFormat {
		return err
	}
	if err := r.publish(ctx); err != nil {
		return err
	}
	if err := r.timeRequests(ctx); err != nil {
		return err
	}
	for range r.rounds {
		if err := r.timeDeployment(ctx); err != nil {
			return err
		}
	}
	return nil
}

// job returns the job with a name, which it adds if necessary.
func (r *shapeRun) job(name string) *timedJob {
	at := slices.IndexFunc(r.jobs, func(j *timedJob) bool { return j.name == name })
	if at < 0 {
		at = len(r.jobs)
		r.jobs = append(r.jobs, &timedJob{name: name})
	}
	return r.jobs[at]
}

// record adds one round of a job.
func (r *shapeRun) record(name string, cost meteredRun, others ...reference) {
	j := r.job(name)
	j.cpu = append(j.cpu, cost.cpu)
	j.memory = append(j.memory, cost.peak)
	j.others = others
}

// report adds the figures of the larger size.
func (r *shapeRun) report(small *shapeRun) {
	for _, j := range r.jobs {
		name := "shapes/" + r.shape.name + "/" + j.name
		r.add(name, "cpu-ms", goal{}, j.cpu...)
		if isPeer(j.name) {
			continue
		}
		tenth := small.job(j.name)
		r.add(name+"/tenfold-cpu", "times", atMost(growthLimit), median(j.cpu)/median(tenth.cpu))
		r.add(name+"/tenfold-memory", "times", atMost(growthLimit), median(j.memory)/median(tenth.memory))
		for _, other := range j.others {
			if other.goal.ranksOnly && median(j.cpu) < 1 { // a millisecond is mostly HTTP, which the peer does without
				other.goal = goal{}
			}
			r.add(name+"/beside-"+other.label, "times", other.goal, median(j.cpu)/median(r.job(other.job).cpu))
		}
	}
}

// peerPrefix begins the names of the jobs that GDAL and PostGIS do.
const peerPrefix = "peer/"

func isPeer(job string) bool { return strings.HasPrefix(job, peerPrefix) }
