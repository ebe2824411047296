package node

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// State files are rate-limited. A single change is written at once, and a burst costs at most viewBatch environment files
// per viewBatchInterval. During a burst, running deployments appear when they have ended, or after viewInterval.
const (
	viewBatch         = 32
	viewBatchInterval = 100 * time.Millisecond
	viewInterval      = 10 * time.Second
)

// views writes the state and approval files, which are views of the replicated state. It belongs to one goroutine.
type views struct {
	node *Node
	// written is the content that each file was given last, by path.
	written map[string]viewFile
	// shown has each environment's Changed index as of the last successful write of its state file.
	shown map[string]uint64
	// behind has the time since when the file of an environment does not show its newest change, during a storm of changes.
	behind map[string]time.Time
	// failed has the errors of the last writes, by the name of an environment or the path of a file.
	failed map[string]string
	// begun is the start of the present viewBatchInterval, and spent the number of files that were written since.
	begun time.Time
	spent int
}

// viewFile is a file as it was written last.
type viewFile struct {
	environment string
	content     []byte
}

// writeViews keeps the files up to date with the state. It also overwrites
// files that somebody edited, because only commands make decisions.
func (n *Node) writeViews(ctx context.Context) {
	v := n.views
	inspect := time.NewTicker(viewInterval)
	defer inspect.Stop()
	for {
		n.awaitOutcome(ctx)
		changed := n.config.Store.Changed()
		if n.ShowViews(ctx, n.config.Store.State()) {
			if !clock.Sleep(ctx, viewBatchInterval) {
				return
			}
			continue
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-inspect.C:
			v.inspect(ctx, "")
		case ask := <-n.fileChecks:
			v.handleCheck(ctx, ask)
		}
	}
}

// awaitOutcome waits up to a viewBatchInterval while files are out of date only because a commit is being read or deployed. Its
// environment changes every few milliseconds, and each change would replace a file.
func (n *Node) awaitOutcome(ctx context.Context) {
	ready := func(state *fsm.State) bool { return !n.views.lacksOnlyProgress(state) }
	if ready(n.config.Store.State()) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, viewBatchInterval)
	defer cancel()
	_, _ = n.config.Store.Until(ctx, ready) // after the timeout the files show the progress
}

func (v *views) lacksOnlyProgress(state *fsm.State) bool {
	outdated := 0
	for env := range state.Environments() {
		if v.shown[env.Name] == env.Changed {
			continue
		}
		outdated++
		beingRead := env.KnownHead() != env.LatestCommit
		changesSoon := beingRead || inProgress(state, env)
		if !changesSoon || outdated > viewBatch { // due handles a storm of changes
			return false
		}
	}
	return outdated > 0
}

// handleCheck writes the files that are behind the state, and then looks for edited files of an environment. A change of the
// state that was not written yet could otherwise hide an edit.
func (v *views) handleCheck(ctx context.Context, ask fileCheck) {
	v.node.ShowViews(ctx, v.node.config.Store.State())
	ask.result <- v.inspect(ctx, ask.environment)
}

func newViews(n *Node) *views {
	return &views{node: n, written: map[string]viewFile{}, shown: map[string]uint64{}, behind: map[string]time.Time{}, failed: map[string]string{}}
}

// ShowViews writes the files that changed. full reports that some have to wait
// for the next viewBatchInterval. Run calls it, or the simulator does, but never two
// callers at once.
func (n *Node) ShowViews(ctx context.Context, state *fsm.State) (full bool) {
	v := n.views
	due, later := v.due(state)
	for _, env := range due {
		if !v.spend() {
			return true
		}
		v.environment(ctx, state, env)
	}
	return later
}

// due returns the environments whose files have to be written now. later reports whether others follow when their
// deployments have ended, or after viewInterval.
func (v *views) due(state *fsm.State) (due []*fsm.Environment, later bool) {
	for env := range state.Environments() {
		if v.shown[env.Name] != env.Changed {
			due = append(due, env)
		}
	}
	if len(due) <= viewBatch {
		clear(v.behind)
		return due, false
	}
	now := v.node.config.Now()
	changed := len(due)
	due = slices.DeleteFunc(due, func(env *fsm.Environment) bool {
		since, known := v.behind[env.Name]
		if !known {
			v.behind[env.Name] = now
			since = now
		}
		return inProgress(state, env) && now.Sub(since).Abs() < viewInterval
	})
	return due, len(due) < changed
}

// inProgress reports whether a deployment is about to change again.
func inProgress(state *fsm.State, env *fsm.Environment) bool {
	if env.Operation != nil {
		return true
	}
	current := state.Deployment(env.CurrentID)
	return current != nil && current.State == fsm.Pending
}

func (v *views) spend() bool {
	if now := v.node.config.Now(); now.Sub(v.begun).Abs() >= viewBatchInterval {
		v.begun = now
		v.spent = 0
	}
	v.spent++
	return v.spent <= viewBatch
}

func (v *views) environment(ctx context.Context, state *fsm.State, env *fsm.Environment) {
	content, err := renderState(state, env)
	if err == nil {
		err = v.put(ctx, env.Name, filepath.Join(v.node.config.StateDirectory, env.Name+".json"), content)
	}
	for _, id := range append([]string{env.CurrentID}, env.Waiting...) {
		if err == nil {
			err = v.approval(ctx, state.Deployment(id))
		}
	}
	for d := range state.Deployments(env.Name) {
		if err != nil || (d.Updated < env.LastPoll-viewInterval.Milliseconds() && d.State.Terminal()) {
			break
		}
		err = v.approval(ctx, d)
	}
	v.note(env.Name, err)
	if err != nil {
		v.node.config.Logger.ErrorContext(ctx, msgFileFailed, "environment", env.Name, "error", err)
		return
	}
	v.shown[env.Name] = env.Changed
	delete(v.behind, env.Name)
}

func (v *views) approval(ctx context.Context, d *fsm.Deployment) error {
	if d == nil || d.Required == 0 {
		return nil
	}
	content, err := renderApproval(d)
	if err != nil {
		return err
	}
	return v.put(ctx, d.Environment, filepath.Join(v.node.config.ApprovalDirectory, d.ID+".json"), content)
}

// put writes a file that does not have the content yet.
func (v *views) put(ctx context.Context, environment, path string, content []byte) error {
	before, known := v.written[path]
	if bytes.Equal(before.content, content) { // if somebody has edited the file, inspect finds that
		return nil
	}
	ours := known && !v.edited(path)
	if known && !ours {
		v.drifted(ctx, environment, path)
	}
	var err error
	if ours {
		err = v.node.files.Replace(path, content)
	} else {
		err = v.replace(ctx, path, content)
	}
	if err != nil {
		return unwritten(path, err)
	}
	v.note(path, nil)
	v.written[path] = viewFile{environment, content}
	return nil
}

// edited reports whether a file differs from what was written.
func (v *views) edited(path string) bool {
	found, err := v.node.files.ReadFile(path)
	return err != nil || !bytes.Equal(found, v.written[path].content)
}

// drifted logs that a file was edited, and counts it as repaired, because it is written again.
func (v *views) drifted(ctx context.Context, environment, path string) {
	log := v.node.config.Logger.With("file", path)
	if filepath.Dir(path) == filepath.Clean(v.node.config.ApprovalDirectory) {
		log = log.With("command", "honua deployment approve "+strings.TrimSuffix(filepath.Base(path), ".json"))
	}
	log.WarnContext(ctx, msgDrift)
	v.node.meter.corrected(environment, driftFile)
}

// inspect writes edited files again, those of one environment, or of all if environment is empty.
func (v *views) inspect(ctx context.Context, environment string) []Drift {
	var found []Drift
	for path, file := range v.written {
		if environment != "" && file.environment != environment {
			continue
		}
		if v.outlivedDeployment(path, file) {
			delete(v.written, path)
			v.note(path, nil)
			continue
		}
		if !v.edited(path) {
			v.note(path, nil)
			continue
		}
		v.drifted(ctx, file.environment, path)
		drift := Drift{Kind: driftFile, Object: path, Message: "the file was not as it was written", Corrected: true}
		err := errors.Join(v.node.files.MkdirAll(filepath.Dir(path), 0o700), v.replace(ctx, path, file.content))
		if err != nil {
			err = unwritten(path, err)
			v.node.config.Logger.ErrorContext(ctx, msgFileFailed, "file", path, "error", err)
			drift.Message = "the file cannot be written: " + err.Error()
			drift.Corrected = false
		}
		v.note(path, err)
		found = append(found, drift)
	}
	return found
}

// outlivedDeployment reports whether a file is the approval file of a deployment that has left the history. It stays on
// disk, but is no longer watched, so that an operator can delete it.
func (v *views) outlivedDeployment(path string, file viewFile) bool {
	name := strings.TrimSuffix(filepath.Base(path), ".json")
	return name != file.environment && v.node.config.Store.State().Deployment(name) == nil
}

// note records whether a write failed, so that the node can report it. Failed
// writes are tried again.
func (v *views) note(of string, err error) {
	before, known := v.failed[of]
	switch {
	case err == nil && !known, err != nil && known && before == err.Error():
		return
	case err == nil:
		delete(v.failed, of)
	default:
		v.failed[of] = err.Error()
	}
	first := ""
	for _, text := range v.failed {
		if first == "" || text < first {
			first = text
		}
	}
	v.node.mu.Lock()
	defer v.node.mu.Unlock()
	v.node.unwritten = first
}

// Unwritten returns the reason why a state or approval file cannot be written, or "".
func (n *Node) Unwritten() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.unwritten
}

// unwritten returns the system's error for a file, without the temporary name under which it was written.
func unwritten(path string, err error) error {
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err
	}
	return &fs.PathError{Op: "write", Path: path, Err: err}
}
