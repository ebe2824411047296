//go:build linux

package sick

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	// playCommand is the first argument of the process that plays a job.
	playCommand = "sick-play"
	resultFile  = "result.json"
	// nodesPerCore limits how many cases run at once. They spend most of their time waiting.
	nodesPerCore = 6
)

// Scenario plays a case inside a cell, and records how long its steps took.
type Scenario func(t testing.TB, c Case, times Times)

// Times has the duration of each step of a scenario that succeeded.
type Times map[string]time.Duration

// Job is one run of a scenario.
type Job struct {
	// Scenario is a key of the map that Init got.
	Scenario string
	Case     Case
	// Program is the honua binary.
	Program string
	// Dir receives the nodes' logs and data.
	Dir string
}

type result struct {
	Times   Times
	Failure string
}

// Run plays the job in a new cell. Even with an error, it returns the times of the steps that succeeded.
func (j Job) Run(ctx context.Context) (Times, error) {
	encoded, err := json.Marshal(j)
	if err != nil {
		return nil, err
	}
	code, err := cell.Run(ctx, playCommand, string(encoded))
	if err != nil {
		return nil, err
	}
	if code != 0 {
		return nil, fmt.Errorf("the cell exited with %d", code)
	}
	content, err := os.ReadFile(filepath.Join(j.Dir, resultFile))
	if err != nil {
		return nil, err
	}
	var r result
	if err := json.Unmarshal(content, &r); err != nil {
		return nil, err
	}
	if r.Failure != "" {
		return r.Times, errors.New(r.Failure)
	}
	return r.Times, nil
}

// Init plays a job and exits, if Job.Run started this process. A program that runs jobs calls it first.
func Init(scenarios map[string]Scenario) {
	cell.Init()
	if len(os.Args) != 3 || os.Args[1] != playCommand {
		return
	}
	if err := play(scenarios, os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func play(scenarios map[string]Scenario, encodedJob string) error {
	if !cell.Inside() {
		return errors.New("a scenario changes mounts and networks, so it only runs in a cell")
	}
	var j Job
	if err := json.Unmarshal([]byte(encodedJob), &j); err != nil {
		return err
	}
	err := errors.Join(os.MkdirAll(j.Dir, 0o700), harness.SetBinary(j.Program), os.Setenv(connection.EnvContextsFile, os.DevNull))
	if err != nil {
		return err
	}
	r := result{Times: Times{}}
	err = harness.Outside(context.Background(), j.Dir, func(t testing.TB) { scenarios[j.Scenario](t, j.Case, r.Times) })
	if err != nil {
		r.Failure = err.Error()
	}
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(j.Dir, resultFile), content, 0o600)
}

// Each calls run for all cases, several at a time. It starts no more once the context has ended.
func Each(ctx context.Context, cases []Case, run func(i int, c Case)) {
	var running sync.WaitGroup
	defer running.Wait()
	nodes := semaphore.NewWeighted(int64(nodesPerCore * runtime.NumCPU()))
	for i, c := range cases {
		if nodes.Acquire(ctx, int64(c.voters())) != nil {
			return
		}
		running.Go(func() {
			defer nodes.Release(int64(c.voters()))
			run(i, c)
		})
	}
}
