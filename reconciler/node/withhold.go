package node

import (
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// activationGrace is how long a node may take to activate a version before it withholds layers. Without it, each
// ordinary activation would fail some requests.
const activationGrace = 2 * time.Second

// withheldCache has the last result of withholdNarrowed for each environment.
type withheldCache struct {
	mu      sync.Mutex
	results map[string]withheldResult
}

type withheldResult struct {
	servedDigest string
	activation   uint64
	// given are the restrictions that were passed in, and all includes the withheld layers.
	given, all []string
}

// withholdNarrowed adds restrictions for the layers that the active version narrows, if this node cannot activate that
// version. A layer that responds with 503 is better than one that shows withdrawn rows (I34).
func (n *Node) withholdNarrowed(environment, digest string, given []string) []string {
	state := n.config.Store.State()
	env := state.Environment(environment)
	if env == nil || env.Active == nil || env.Active.Digest == digest {
		return given
	}
	served, _, _ := n.served(environment)
	if served.Digest != digest || !n.withholds(state, served) {
		return given
	}
	cache := &n.withheld
	cache.mu.Lock()
	defer cache.mu.Unlock()
	last := cache.results[environment]
	if last.servedDigest == digest && last.activation == env.Active.Index && slices.Equal(last.given, given) {
		return last.all
	}
	all := slices.Clone(given)
	for _, id := range n.narrowedLayers(state, env, served, given) {
		all = append(all, model.Withheld(id))
	}
	if cache.results == nil {
		cache.results = map[string]withheldResult{}
	}
	cache.results[environment] = withheldResult{servedDigest: digest, activation: env.Active.Index, given: given, all: all}
	return all
}

// withholds reports whether this node is so late that it withholds the layers which the active version narrows.
func (n *Node) withholds(state *fsm.State, served serving) bool {
	env := state.Environment(served.Environment)
	// A restarted node serves its last version while it replays the activations before that.
	if env == nil || !nodecondition.Behind(served.Epoch, served.ActivationIndex, env.Active) {
		return false
	}
	// A restore is not staged, so all nodes are late together, and no reader could go elsewhere.
	return env.Active.Kind != fsm.Restore && n.lag(state, served) >= activationGrace
}

// lag returns for how long this process has run since the first activation that it has missed.
func (n *Node) lag(state *fsm.State, served serving) time.Duration {
	lag := n.config.Now().Sub(n.started)
	if missed := state.Activation(served.Environment, served.ActivationIndex+1); missed != nil {
		latest := max(n.config.Clock.Now().UnixMilli(), state.Now()) // the replicated time is ahead until it is corrected
		lag = min(lag, clock.Age(time.UnixMilli(missed.At), time.UnixMilli(latest)))
	}
	return lag
}

// narrowedLayers returns the served layers that may show rows or columns which the active version does not.
func (n *Node) narrowedLayers(state *fsm.State, env *fsm.Environment, served serving, restrictions []string) (ids []string) {
	current, release, ok := n.config.Registry.Current(env.Name)
	if !ok {
		return nil
	}
	defer release()
	old := current.Model().Restricted(restrictions)
	active, _ := n.activeModel(state, env) // if it cannot be read, all layers count as removed
	active = model.OrEmpty(active).Restricted(state.Restrictions(env.Name))
	ids = model.NarrowedLayers(old, active)
	intact := intactSince(state, env, served)
	for layer := range old.Layers() {
		if !intact[layer.ID] && !slices.Equal(filesOf(old, layer.ID), filesOf(active, layer.ID)) {
			ids = append(ids, layer.ID)
		}
	}
	return ids
}

func filesOf(m *model.Model, layerID string) []model.DataFile {
	layer, _ := m.Layer(layerID)
	source, _ := m.DataSource(layer.DataSource)
	return source.Files
}

// intactSince returns the layers whose data files are known to have changed without losing rows or columns, in the
// activations that this node has missed. The node may lack the files, so it reads the plans. A rollback has none.
func intactSince(state *fsm.State, env *fsm.Environment, served serving) map[string]bool {
	intact := map[string]bool{}
	for index := served.ActivationIndex + 1; index <= env.Active.Index; index++ {
		missed := state.Activation(env.Name, index)
		if missed == nil || missed.Kind != fsm.Deploy || state.Deployment(missed.DeploymentID) == nil {
			return nil
		}
		plan, err := plans.Decode(state.Deployment(missed.DeploymentID).Plan)
		if err != nil {
			return nil
		}
		for _, change := range plan.Modified {
			soFar, changedBefore := intact[change.ID]
			if change.Data != nil && (soFar || !changedBefore) {
				intact[change.ID] = !change.Data.LosesRows() && !change.Data.LosesColumns()
			}
		}
		for _, removed := range plan.Removed { // a later commit may have added it again, with fewer rows
			intact[removed.ID] = false
		}
	}
	return intact
}
