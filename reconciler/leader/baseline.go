package leader

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

var errActiveUnreadable = errors.New("the active content cannot be read back")

// baseline reads the active configuration of an environment from the replicated state, so that a comparison needs no
// Git.
func (w *BranchWatcher) baseline(state *fsm.State, env *fsm.Environment) (*baseline, error) {
	dialect := dialectOf(state)
	if env.Active == nil {
		b := &baseline{dialect: dialect, stored: w.storedData(state), refuses: state.RefusesData, compare: w.Compare, fallback: planning.FallbackPolicy(state, env.Name)}
		b.signs = planning.SignRulesOf(state, env.Name)
		b.base = env.Base()
		b.holds = w.holds(state, env)
		b.model = b.model.Restricted(state.Restrictions(env.Name)) // a restore can leave restrictions without a version
		return b, nil
	}
	known := w.models[env.Name]
	if known == nil || known.digest != env.Active.Digest {
		read, err := readActive(w.versions, state, env)
		if err != nil {
			return &baseline{digest: env.Active.Digest, dialect: dialect}, err
		}
		known = read
		w.models[env.Name] = known
	}
	b := *known
	b.policy = planning.ActivePolicy(env.Active, known.policy)
	b.retained = retainedPolicy(env)
	b.base = env.Base()
	b.holds = w.holds(state, env)
	b.model = b.model.Restricted(state.Restrictions(env.Name)).WithLimits(planning.RetainedLimits(env))
	b.model = capture.InEffect(b.model, state, env)
	b.stored = w.storedData(state)
	b.refuses = state.RefusesData
	b.compare = w.Compare
	b.fallback = planning.FallbackPolicy(state, env.Name)
	b.privateByDefault = w.Access.PrivateNext(state, env.Name)
	b.openBefore = !w.Access.Private(state, env.Name)
	b.dialect = dialect
	b.signs = planning.SignRulesOf(state, env.Name)
	b.signs.ServedCapture = func(layerID string) *model.Model { return capture.ServedModel(w.versions, state, env.Name, layerID) }
	b.oldReading = func(compare planning.Compare) *pb.OldReading {
		return w.dialectChecks.compare(w.versions, state, env, compare)
	}
	b.commit = env.SyncedCommit
	if b.commit == "" {
		b.commit = env.Active.Commit
	}
	b.estimate = estimate(&env.Counters.Succeeded)
	return &b, nil
}

// holds returns the function of that name in an environment's baseline.
func (w *BranchWatcher) holds(state *fsm.State, env *fsm.Environment) func(planning.Version) ([]*pb.LayerChangeValue, []plans.Reason) {
	versions := w.versions
	return func(next planning.Version) ([]*pb.LayerChangeValue, []plans.Reason) {
		served, _ := versions.Stored(state, env.Name, activeDigest(env)) // if it cannot be read, every layer counts as changed
		changes := planning.FitChanges(planning.LayerChanges(served, next))
		if state.FormatEnabled(format.Reviews) { // holds are in the review, and the changes only serve to recognise feeds
			return slices.DeleteFunc(changes, func(change *pb.LayerChangeValue) bool { return !change.GetFilesOnly() }), nil
		}
		return changes, versions.HoldReasons(state, env, fsm.LayerChangesOf(changes), next)
	}
}

// retainedPolicy identifies the policy and the change limits that a rollback retained. It is "" if there are none.
func retainedPolicy(env *fsm.Environment) string {
	if env.Active == nil || !env.Active.PolicyRetained {
		return planning.RetainedLimits(env)
	}
	return cmp.Or(env.Active.Policy.Digest(), "settings") + planning.RetainedLimits(env)
}

func readActive(versions *planning.Versions, state *fsm.State, env *fsm.Environment) (*baseline, error) {
	stored := state.Version(env.Active.Digest)
	if stored == nil {
		return nil, fmt.Errorf("%w: its bundle is missing", errActiveUnreadable)
	}
	version, err := versions.Stored(state, env.Name, stored.Digest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errActiveUnreadable, err)
	}
	b := &baseline{digest: stored.Digest, policy: version.Policy, model: version.Model, warnings: version.Warnings, activeDialect: version.Dialect}
	inDataFolder := func(f model.FileDigest) bool { return parser.InDataFolder(env.Name, f.Path) }
	if len(stored.Data) == 0 && !slices.ContainsFunc(b.model.Files, inDataFolder) {
		return b, nil
	}
	active, err := planning.UnpackVersion(stored.Compressed, stored.RawSize)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errActiveUnreadable, err)
	}
	if len(active.Data) > 0 {
		_, patterns := versions.Files().NamedFiles(env.Name, active.Files)
		b.patterns = strings.Join(patterns, "\n")
	}
	for _, file := range active.Files {
		if parser.InDataFolder(env.Name, file.Path) {
			b.unnamed = append(b.unnamed, file)
		}
	}
	return b, nil
}

// estimate returns the mean duration of this environment's deployments, or 0 before the first.
func estimate(h *fsm.Histogram) time.Duration {
	count := uint64(0)
	for _, n := range h.Buckets {
		count += n
	}
	if count == 0 {
		return 0
	}
	return time.Duration(h.SumMs/count) * time.Millisecond
}
