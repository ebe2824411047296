package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

var (
	// errCapturesUnknown keeps a version from being served without a leader: its tables must not be read live (I27).
	errCapturesUnknown = errors.New("captures.json does not say which captures it was served from")
	// errAwaitsCapture means that an operation cannot be staged until the leader has captured a table.
	errAwaitsCapture = errors.New("a table has no capture that serves the version")
)

// savedBinding has the captures from which a node served one activation.
type savedBinding struct {
	Epoch           uint64          `json:"epoch"`
	ActivationIndex uint64          `json:"activationIndex"`
	Tables          capture.Binding `json:"tables"`
}

func (b savedBinding) isFor(e Entry) bool {
	return b.Epoch == e.Epoch && b.ActivationIndex == e.ActivationIndex
}

// capturesPath names the file that says which captures are served, for a start without a leader.
func (n *Node) capturesPath() string { return filepath.Join(n.config.DataDirectory, "captures.json") }

func (n *Node) loadBindings() {
	err := n.files.ReadRecord(n.capturesPath(), &n.savedBindings)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("environments with captured tables are not served until this node has caught up with a leader", "error", err)
	}
}

// savedBindingOf returns the captures with which an activation of the journal was served.
func (n *Node) savedBindingOf(entry Entry) (capture.Binding, error) {
	if !entry.Captured {
		return nil, nil
	}
	for _, saved := range n.savedBindings[entry.Environment] {
		if saved.isFor(entry) {
			return saved.Tables, nil
		}
	}
	return nil, errCapturesUnknown
}

// saveBindings syncs the captures of activations to their file. The one that is still served stays too, because the process
// may die before the journal has the new one. The error wraps errDisk.
func (n *Node) saveBindings(ready []*activation) error {
	next := map[string][]savedBinding{}
	maps.Copy(next, n.savedBindings)
	changed := false
	for _, a := range ready {
		if !a.entry.Captured {
			continue
		}
		served, _, _ := n.served(a.entry.Environment)
		kept := slices.DeleteFunc(slices.Clone(next[a.entry.Environment]), func(b savedBinding) bool {
			return b.isFor(a.entry) || !b.isFor(served.Entry)
		})
		next[a.entry.Environment] = append(kept, savedBinding{a.entry.Epoch, a.entry.ActivationIndex, a.captures})
		changed = true
	}
	if !changed {
		return nil
	}
	if err := n.retryingFiles().WriteRecord(n.capturesPath(), next); err != nil {
		return fmt.Errorf("%w: %w", errDisk, err)
	}
	n.savedBindings = next
	return nil
}

// operationBinding returns the captures with which an environment's operation is staged.
func (n *Node) operationBinding(state *fsm.State, env *fsm.Environment) (capture.Binding, error) {
	choice, err := capture.ForOperation(n.config.Versions, state, env)
	if err == nil && len(choice.Missing()) > 0 {
		err = errAwaitsCapture
	}
	return choice.Binding(), err
}

// rebind returns a catalog that differs from another one only in its captures or its withheld columns.
func (n *Node) rebind(ctx context.Context, earlier *registry.Catalog, data servedData) (*registry.Catalog, error) {
	built, problems := n.config.Registry.Build(ctx, registry.BuildInput{
		Environment: earlier.Environment(), Digest: earlier.Digest(), ActivationLabel: earlier.ActivationLabel(),
		Model: earlier.Model(), Bound: data.captures.Apply(earlier.Model()), Withheld: data.withheld, Predecessor: earlier,
	})
	if built == nil {
		return nil, problemError(problems)
	}
	return built, nil
}

// swapCaptures serves the published captures for which loaded is true, by swapping one pointer. That is no activation, so
// the journal does not have it. An error that wraps errDisk means that this node must stop.
func (n *Node) swapCaptures(ctx context.Context, environment string, loaded func(capture.File) bool) error {
	n.activating.Lock()
	defer n.activating.Unlock()
	state := n.config.Store.State() // the newest, so that no table goes back behind an activation that was just served
	known, isActive := n.servesActive(state.Environment(environment))
	if !isActive {
		return nil
	}
	next := known.captures
	for table, file := range capture.Published(state, environment) {
		if file != next[table] && loaded(file) {
			next = next.With(table, file)
		}
	}
	current, release, ok := n.config.Registry.Current(environment)
	if !ok {
		return nil
	}
	defer release()
	if maps.Equal(next, known.captures) {
		return nil
	}
	built, err := n.rebind(ctx, current, servedData{next, current.Withheld()})
	if err != nil {
		return err
	}
	a := &activation{entry: known.Entry, built: built, captures: next}
	a.setTimes(n.config.Versions, known.times)
	if err := n.saveBindings([]*activation{a}); err != nil {
		built.Release()
		return err
	}
	n.config.Registry.Swap(environment, built)
	n.update(environment, func(s *serving) { s.captures = next })
	for table, file := range next {
		if file != known.captures[table] {
			n.config.Logger.InfoContext(ctx, "serving a capture", "environment", environment, "table", table, "capture", file.ID)
		}
	}
	return nil
}

// servesActive returns what this node serves of an environment, which may be nil, and whether that is its active version.
func (n *Node) servesActive(env *fsm.Environment) (serving, bool) {
	if env == nil || env.Active == nil {
		return serving{}, false
	}
	s, ok, _ := n.served(env.Name)
	return s, ok && s.problem == "" && s.Epoch == env.Active.Epoch && s.ActivationIndex == env.Active.Index
}

// lacksCapture reports whether this node serves a state's active version of an environment from older captures.
func (n *Node) lacksCapture(state *fsm.State, env *fsm.Environment) bool {
	s, isActive := n.servesActive(env)
	if !isActive {
		return false
	}
	newest := capture.Published(n.config.Store.State(), env.Name)
	for table, file := range capture.Published(state, env.Name) {
		if served := s.captures[table]; served.ID != file.ID && served.ID != newest[table].ID && served.ChangedAt <= file.ChangedAt {
			return true
		}
	}
	return false
}

// addCaptureTimes moves the time of each captured layer to that of its rows, if that is later.
func addCaptureTimes(times map[string]time.Time, model *model.Model, captures capture.Binding) {
	for _, service := range model.Services {
		for i := range service.Layers {
			layer := &service.Layers[i]
			if at := captures[capture.Name(layer)].ChangedAt; at > times[layer.ID].UnixMilli() && at > 0 {
				times[layer.ID] = time.UnixMilli(at).UTC()
			}
		}
	}
}

// servedCaptures returns the captures that this node serves.
func (n *Node) servedCaptures() (list []*pb.ServedCapture) {
	for _, environment := range n.Serves() {
		s, _, _ := n.served(environment.Environment)
		for table, file := range s.captures {
			m := &pb.ServedCapture{Environment: s.Environment, Table: table, CaptureId: file.ID}
			if n.config.LastCaptureRead != nil {
				m.LastReadMs = max(0, n.config.LastCaptureRead(s.Environment, table).UnixMilli())
			}
			list = append(list, m)
		}
	}
	return list
}
