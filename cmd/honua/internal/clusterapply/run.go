package clusterapply

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// Machines changes hosts. Fleet implements it.
type Machines interface {
	Upload(ctx context.Context, node string, binary *Binary) error
	Change(ctx context.Context, step Step, archive *nodearchive.Archive) (messages string, err error)
}

// Control has the steps that need the cluster's API.
type Control interface {
	// ApplySettings applies the directory's shared settings, unless the cluster's have changed since the plan.
	ApplySettings(ctx context.Context) error
	// Restart waits until a node may stop, calls restart, and waits until the node serves again.
	Restart(ctx context.Context, node string, restart func(context.Context) error) error
	// AwaitMembers waits until nodes have joined the cluster and caught up.
	AwaitMembers(ctx context.Context, nodes []string) error
}

// Runner executes plans.
type Runner struct {
	Dir      *clusterdir.Dir
	Machines Machines
	Control  Control
	// Progress receives a line when a step begins.
	Progress io.Writer
}

// Run executes the steps in order, marks those that are done, and stops at the first failure.
func (r Runner) Run(ctx context.Context, plan *Plan) error {
	for i := range plan.Steps {
		step := &plan.Steps[i]
		fmt.Fprintf(r.Progress, "[%d/%d] %s\n", i+1, len(plan.Steps), step)
		if err := r.runStep(ctx, *step, plan.founding); err != nil {
			return &stepError{Steps: plan.Steps, Failed: i, Directory: r.Dir.Path(), Cause: err}
		}
		step.Done = true
	}
	return nil
}

func (r Runner) runStep(ctx context.Context, step Step, founding bool) error {
	if err := context.Cause(ctx); err != nil {
		return err
	}
	switch step.Action {
	case Renew:
		return r.Dir.RenewCertificate(step.Node, time.Now())
	case Share:
		return r.Control.ApplySettings(ctx)
	case Wait:
		return r.Control.AwaitMembers(ctx, step.awaits)
	case Start, Install, Update, Restart:
		return r.changeHost(ctx, step, founding)
	}
	return fmt.Errorf("unknown action %q", step.Action)
}

func (r Runner) changeHost(ctx context.Context, step Step, founding bool) error {
	archive, err := r.archiveFor(step)
	if err != nil {
		return err
	}
	if err := r.Dir.RecordSent(archive); err != nil {
		return err
	}
	if founding { // the members of an earlier cluster are not removed ones of this
		for _, node := range r.Dir.Nodes {
			if err := r.Dir.RecordJoined(node.Name, false); err != nil {
				return err
			}
		}
	}
	if step.binary != nil { // this takes long, so it comes before the check that the node may stop
		if err := r.Machines.Upload(ctx, step.Node, step.binary); err != nil {
			return err
		}
	}
	change := func(ctx context.Context) error {
		messages, err := r.Machines.Change(ctx, step, archive)
		if err == nil {
			r.showWarnings(messages)
		}
		return err
	}
	if step.Action == Restart {
		return r.Control.Restart(ctx, step.Node, change)
	}
	if err := change(ctx); err != nil {
		hasNewKey := step.founds && !step.paused && archive.Files[nodearchive.DeployKey] != nil
		if hasNewKey {
			return fmt.Errorf("%w\nIf the Git server refused the node, add %s to the repository as a read-only deploy key",
				err, filepath.Join(r.Dir.Path(), nodearchive.DeployKey+".pub"))
		}
		return err
	}
	if founding {
		// Only a founding that needed no --new-cluster may be continued without it.
		return r.Dir.MarkUsed(!step.paused)
	}
	if len(step.awaits) == 0 {
		return nil
	}
	return r.Control.AwaitMembers(ctx, step.awaits)
}

// archiveFor reads the directory at the time of the step, after the renewals.
func (r Runner) archiveFor(step Step) (*nodearchive.Archive, error) {
	archive, err := r.Dir.Archive(r.Dir.Node(step.Node))
	if err != nil {
		return nil, err
	}
	archive.Node.BootstrapExpect = 1
	if step.join != nil {
		archive.Join = step.join
	}
	if step.certificate != nil {
		archive.Files[nodearchive.Certificate] = step.certificate
	}
	return archive, nil
}

// showWarnings passes on the warnings of `honua node install`, such as that a node cannot read the repository.
func (r Runner) showWarnings(messages string) {
	for line := range strings.Lines(messages) {
		if strings.HasPrefix(line, "Warning: ") {
			fmt.Fprintln(r.Progress, "     ", strings.TrimSpace(line))
		}
	}
}

// Record stores in the directory what the facts show: that its cluster exists, which nodes are members, and which have
// received its settings.
func Record(dir *clusterdir.Dir, facts *Facts) error {
	if !facts.clusterExists() {
		return nil
	}
	if err := dir.MarkUsed(false); err != nil {
		return err
	}
	for _, node := range facts.Nodes {
		if facts.Cluster.server(node.name()) != nil {
			if err := dir.RecordJoined(node.name(), true); err != nil {
				return err
			}
		}
		d, err := compare(node, true, facts.Now)
		if err == nil && d.installed.Revision() == node.Archive.Revision() {
			if err := dir.RecordReceived(node.Archive); err != nil {
				return err
			}
		}
	}
	return nil
}

// stepError is the failure of a step. Its text says what state the hosts are in, and how to go on.
type stepError struct {
	Steps []Step
	// Failed is an index of Steps.
	Failed    int
	Directory string
	Cause     error
}

func (e *stepError) Unwrap() error { return e.Cause }

func (e *stepError) Error() string {
	var text strings.Builder
	failed := e.Steps[e.Failed]
	fmt.Fprintf(&text, "step %d of %d failed: %s\n\n", e.Failed+1, len(e.Steps), terminal.Sanitize(e.Cause.Error()))
	for i, step := range e.Steps {
		state := "not begun"
		if i < e.Failed {
			state = "done"
		} else if i == e.Failed {
			state = "FAILED"
		}
		fmt.Fprintf(&text, "  %-9s  %s\n", state, step)
	}
	text.WriteString("\n")
	if failed.restart || failed.Action == Install || failed.Action == Start {
		fmt.Fprintf(&text, "%s may be partly changed, or down; sudo journalctl -u honua on its host shows its log.\n", failed.Node)
	}
	text.WriteString("To continue, fix the cause, and run the same command again.")
	apply := clusterdir.ApplyCommand(e.Directory)
	switch {
	case failed.Action == Install || failed.Action == Wait:
	case failed.binary != nil:
		fmt.Fprintf(&text, "\nTo go back, run %s --binary with the old binary. "+
			"An upgraded host has it as /usr/local/bin/honua.previous.", apply)
	default:
		fmt.Fprintf(&text, "\nTo go back, undo your edit, and run: %s", apply)
	}
	return text.String()
}
