package clusterapply

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// Machines changes hosts. Fleet implements it.
type Machines interface {
	// Prepare copies the binaries that a step needs to its host. It can be repeated.
	Prepare(ctx context.Context, step Step) error
	Perform(ctx context.Context, node string, request installer.Request) (installer.Response, error)
}

// Control has the steps that need the cluster's API.
type Control interface {
	// ApplySettings applies the directory's shared settings, unless the cluster's have changed since the plan.
	ApplySettings(ctx context.Context) error
	// Restart waits until a node may stop, calls restart, and waits until the node serves again.
	Restart(ctx context.Context, node string, restart func() error) error
	// AwaitMembers waits until nodes have joined the cluster and caught up.
	AwaitMembers(ctx context.Context, nodes []string) error
	// AwaitNextCA waits until every node accepts a certificate of the directory's next CA. With presented, each must also
	// present one.
	AwaitNextCA(ctx context.Context, presented bool) error
}

// Runner executes plans.
type Runner struct {
	Dir      *clusterdir.Dir
	Machines Machines
	Control  Control
	// Progress receives a line when a step begins.
	Progress io.Writer
}

// Run executes the steps in order, marks those that are done, and stops at the first failure. Before it changes a host or
// the cluster, it has every host check its step.
func (r Runner) Run(ctx context.Context, plan *Plan) error {
	checked := false
	for i := range plan.Steps {
		step := &plan.Steps[i]
		if !checked && step.Action != Renew { // the checks need the new certificates
			if err := r.checkHosts(ctx, plan.Steps); err != nil {
				return fmt.Errorf("no host was changed: %w", err)
			}
			checked = true
		}
		fmt.Fprintf(r.Progress, "[%d/%d] %s\n", i+1, len(plan.Steps), step)
		if err := r.runStep(ctx, *step, plan.founding); err != nil {
			return &stepError{Steps: plan.Steps, Failed: i, Directory: r.Dir.Path(), Cause: err}
		}
		step.Done = true
	}
	return nil
}

// checkHosts uploads the binaries, and has each host check its first step. Later ones depend on the steps before them, and
// every step repeats its checks anyway.
func (r Runner) checkHosts(ctx context.Context, steps []Step) error {
	checked := map[string]bool{}
	for _, step := range steps {
		if !step.onHost() || checked[step.Node] {
			continue
		}
		checked[step.Node] = true
		fmt.Fprintf(r.Progress, "Checking %s\n", step.Node)
		if err := r.checkHost(ctx, step); err != nil {
			return fmt.Errorf("%s failed its check: %w", step.Node, err)
		}
	}
	return nil
}

func (r Runner) checkHost(ctx context.Context, step Step) error {
	if err := r.Machines.Prepare(ctx, step); err != nil {
		return err
	}
	if step.phase == reissue { // its certificate does not exist yet
		return nil
	}
	request, archive, err := r.requestFor(step, installer.Check)
	if err != nil {
		return err
	}
	response, err := r.Machines.Perform(ctx, step.Node, request)
	for _, warning := range response.Warnings {
		fmt.Fprintln(r.Progress, "      Warning:", terminal.Sanitize(warning))
	}
	if err != nil && step.founds && !step.paused && archive.Files[nodearchive.DeployKey] != nil {
		return fmt.Errorf("%w\nIf the Git server refused the node, add %s to the repository as a read-only deploy key",
			err, filepath.Join(r.Dir.Path(), nodearchive.DeployKey+".pub"))
	}
	return err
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
		return r.awaitMembers(ctx, step)
	case Start, Install, Update:
		return r.changeHost(ctx, step, founding)
	case Restart:
		return r.restart(ctx, step)
	case RotateCA:
		return r.rotateCA(ctx, step)
	}
	return fmt.Errorf("unknown action %q", step.Action)
}

func (r Runner) changeHost(ctx context.Context, step Step, founding bool) error {
	if founding { // the members of an earlier cluster are not removed ones of this
		for _, node := range r.Dir.Nodes {
			if err := r.Dir.RecordJoined(node.Name, false); err != nil {
				return err
			}
		}
	}
	if err := r.apply(ctx, step); err != nil {
		return err
	}
	if founding {
		// Only a founding that needed no --new-cluster may be continued without it.
		if err := r.Dir.MarkUsed(!step.paused); err != nil {
			return fmt.Errorf("%s is running, but %s does not record that its cluster exists: %w", step.Node, r.Dir.Path(), err)
		}
		return nil
	}
	if len(step.awaits) == 0 {
		return nil
	}
	if err := r.awaitMembers(ctx, step); err != nil {
		return fmt.Errorf("%s was started with its new files, but the wait for the members failed: %w", step.Node, err)
	}
	return nil
}

// awaitMembers shows the log of a node that does not join. It keeps its files, because it was down with the previous ones.
func (r Runner) awaitMembers(ctx context.Context, step Step) error {
	err := r.Control.AwaitMembers(ctx, step.awaits)
	if err == nil || step.Node == "" || ctx.Err() != nil {
		return err
	}
	response, logErr := r.Machines.Perform(ctx, step.Node, installer.Request{Operation: installer.Log})
	return errors.Join(fmt.Errorf("%w\n%s", err, response.Log), logErr)
}

// restart gives a node its previous files again if it starts, but does not rejoin or loses a layer. Its host does that
// by itself if it does not even start.
func (r Runner) restart(ctx context.Context, step Step) error {
	started := false
	err := r.Control.Restart(ctx, step.Node, func() error {
		err := r.apply(ctx, step)
		started = err == nil
		return err
	})
	if err == nil || !started || ctx.Err() != nil { // an interruption says nothing about the node
		return err
	}
	response, revertErr := r.Machines.Perform(ctx, step.Node, installer.Request{Operation: installer.Revert})
	err = fmt.Errorf("%s did not come back: %w\n%s", step.Node, err, response.Log)
	if revertErr != nil {
		return fmt.Errorf("%w\nGoing back to its previous files failed too: %w", err, revertErr)
	}
	return fmt.Errorf("%w\nThe node has its previous files again", err)
}

func (r Runner) rotateCA(ctx context.Context, step Step) error {
	switch step.phase {
	case trustBoth, reissue, trustNew:
		return r.apply(ctx, step)
	case switchCA:
		if err := r.Control.AwaitNextCA(ctx, false); err != nil {
			return err
		}
		return r.Dir.SwitchCA(time.Now())
	case awaitReissued:
		return r.Control.AwaitNextCA(ctx, true)
	case retireCA:
		return r.Dir.RetireCA()
	}
	return fmt.Errorf("unknown phase %d", step.phase)
}

// apply has a host perform a step.
func (r Runner) apply(ctx context.Context, step Step) error {
	request, archive, err := r.requestFor(step, installer.Apply)
	if err != nil {
		return err
	}
	if archive != nil && !archive.CertificatesOnly() {
		if err := r.Dir.RecordRevision(step.Node, cmp.Or(step.rolesRevision, archive.Revision())); err != nil {
			return err
		}
	}
	_, err = r.Machines.Perform(ctx, step.Node, request) // its warnings are those of the check
	return err
}

// requestFor reads the directory at the time of the call, after the renewals. A step that changes the trusted CAs has no
// archive.
func (r Runner) requestFor(step Step, operation installer.Operation) (installer.Request, *nodearchive.Archive, error) {
	request := installer.Request{
		Operation: operation, Trust: step.trust, Binary: step.binary != nil, Unit: step.unit, Reload: step.reload, Restart: step.restart,
		NewCluster: step.founds, Paused: step.paused, SkipHostCheck: step.skipHostCheck, RolesOnly: step.rolesRevision != "",
	}
	if step.trust != nil {
		return request, nil, nil
	}
	archive, err := r.Dir.Archive(r.Dir.Node(step.Node))
	if err != nil {
		return request, nil, err
	}
	archive.Node.BootstrapExpect = 1
	if step.join != nil {
		archive.Join = step.join
	}
	if step.certificate != nil {
		archive.Files[nodearchive.Certificate] = step.certificate
	}
	if step.certificateOnly {
		archive = archive.Certificates()
	}
	var encoded bytes.Buffer
	err = archive.Encode(&encoded)
	request.Archive = encoded.Bytes()
	return request, archive, err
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
		if err == nil && d.installed.Has(node.Archive.Revision()) {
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
	text.WriteString("To continue, fix the cause, and run the same command again.")
	apply := clusterdir.ApplyCommand(e.Directory)
	switch {
	case failed.Action == Install || failed.Action == Wait || failed.Action == RotateCA:
	case failed.binary != nil:
		fmt.Fprintf(&text, "\nTo go back, run %s --binary with the old binary. "+
			"An upgraded host has it as /usr/local/bin/honua.previous.", apply)
	default:
		fmt.Fprintf(&text, "\nTo go back, undo your edit, and run: %s", apply)
	}
	return text.String()
}
