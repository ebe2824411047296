package leader

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// dialectCheckInterval is the least time between two searches for active versions whose dialects have not been checked.
	dialectCheckInterval = time.Second
	// dialectCheckBackoff is the time after a failed comparison of two dialects, which may have imported large files.
	dialectCheckBackoff = 5 * time.Minute
)

// dialectChecks remembers how the newest dialect would read each active version differently. A stored version is always
// served as its own dialect reads it, so without a new deployment no fix of a reader would ever reach it.
//
// The results are in memory only, because the format that could store them is not enabled when they are first needed.
// It is safe for concurrent use, and a nil dialectChecks remembers nothing.
type dialectChecks struct {
	mu            sync.Mutex
	byEnvironment map[string]*pb.OldReading
}

// of returns the result for an environment's active version, which is pending if there is none yet.
func (r *dialectChecks) of(env *fsm.Environment) *pb.OldReading {
	digest := activeDigest(env)
	if r != nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		if known := r.byEnvironment[env.Name]; known != nil && known.GetDigest() == digest {
			return known
		}
	}
	return &pb.OldReading{Environment: env.Name, Digest: digest, Pending: digest != ""}
}

// compare returns the result for an environment's active version, and computes it unless that has succeeded before.
func (r *dialectChecks) compare(versions *planning.Versions, state *fsm.State, env *fsm.Environment, compare planning.Compare) *pb.OldReading {
	if known := r.of(env); !known.GetPending() && known.GetError() == "" {
		return known
	}
	result := &pb.OldReading{Environment: env.Name, Digest: activeDigest(env)}
	servedCapture := func(layerID string) *model.Model { return capture.ServedModel(versions, state, env.Name, layerID) }
	differences, err := versions.ReadingDifferences(state, env.Name, result.GetDigest(), compare, servedCapture)
	if err != nil {
		result.Error = errorText(err)
	}
	result.Differences = differences[:min(len(differences), maxProblems)]
	return result
}

func (r *dialectChecks) remember(result *pb.OldReading) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byEnvironment == nil {
		r.byEnvironment = map[string]*pb.OldReading{}
	}
	r.byEnvironment[result.GetEnvironment()] = result
}

// unconfirmed returns the results of the active versions that are not known to read the same in the newest dialect.
func (r *dialectChecks) unconfirmed(state *fsm.State) (results []*pb.OldReading) {
	for env := range state.Environments() {
		if result := r.of(env); !env.Retired && mayDiffer(result) {
			results = append(results, result)
		}
	}
	return results
}

// mayDiffer fails closed: a comparison that was not made has not passed.
func mayDiffer(result *pb.OldReading) bool {
	return result.GetPending() || result.GetError() != "" || len(result.GetDifferences()) > 0
}

// replaceable reports whether the files of an environment's active version are to be deployed again, in the newest dialect.
func (r *dialectChecks) replaceable(versions *planning.Versions, state *fsm.State, env *fsm.Environment) bool {
	differences := r.of(env).GetDifferences()
	refused := slices.ContainsFunc(differences, (*pb.ReadingDifference).GetRefused)
	held := state.Hold(env.Name, activeDigest(env)) != nil
	return len(differences) > 0 && !refused && !held && versions.ActiveDialectOutdated(state, env)
}

// OldReadings returns the active versions that this release may read differently than the one that deployed them. Only
// the leader compares them.
func (l *Leader) OldReadings() []*pb.OldReading {
	return l.dialectChecks.unconfirmed(l.config.Store.State())
}

// checkDialects compares each active version with its newest dialect once, one after another, until the term ends. It polls a
// branch as soon as a version of it can be replaced.
func (l *controlLoop) checkDialects(ctx context.Context) {
	compare := func(before, after *model.Model) []plans.LayerData {
		return l.Comparer.Models(ctx, before, after, func(sha256 string) io.WriterTo { return l.Data.File(ctx, sha256) })
	}
	retryAt := map[string]time.Time{} // by digest
	polled := map[string]string{}     // the digest for which each environment's branch was polled
	for {
		changed := l.Store.Changed()
		state := l.Store.State()
		for _, known := range l.dialectChecks.unconfirmed(state) {
			env := state.Environment(known.GetEnvironment())
			retryDue := known.GetError() != "" && l.Now().After(retryAt[known.GetDigest()])
			if known.GetPending() || retryDue {
				result := l.dialectChecks.compare(l.Versions, state, env, compare)
				if ctx.Err() != nil { // it was cut short
					return
				}
				l.dialectChecks.remember(result)
				if result.GetError() != "" {
					retryAt[known.GetDigest()] = l.Now().Add(dialectCheckBackoff)
				}
			}
			if l.dialectChecks.replaceable(l.Versions, state, env) && polled[env.Name] != known.GetDigest() {
				polled[env.Name] = known.GetDigest()
				l.post(ctx, func() { l.pollSoon(env.Branch) })
			}
		}
		if !clock.Sleep(ctx, dialectCheckInterval) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// newReadingWarnings returns a line for each difference that comes from reading the active version's files in the dialect
// of a deployment. If there is one, the deployment needs an approval.
func (b baseline) newReadingWarnings(dialect model.Dialect, compare planning.Compare) (warnings []string) {
	if b.oldReading == nil || compare == nil || dialect <= b.activeDialect {
		return nil
	}
	result := b.oldReading(compare)
	if result.GetError() != "" {
		return []string{"this release may read unchanged files differently, which could not be checked: " + result.GetError()}
	}
	for _, difference := range result.GetDifferences() {
		warnings = append(warnings, "this release reads unchanged files differently: "+difference.GetSubject()+": "+difference.GetMessage())
	}
	return warnings
}
