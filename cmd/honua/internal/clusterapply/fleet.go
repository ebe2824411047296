package clusterapply

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Fleet is the hosts of a cluster directory, with one SSH connection to each.
type Fleet struct {
	machines map[string]*machine
	// unreachable has the nodes whose hosts could not be logged in to. They stay out of the run, even if they come back.
	unreachable map[string]error
	lease       time.Duration
}

// machine is a host to which a session is open.
type machine struct {
	*session
	locked bool
	// uploaded has the digest of each binary that this run has uploaded, by path.
	uploaded map[string]string
	// installer is the path of the binary that performs the steps, once the first step has chosen it.
	installer string
}

// Connect logs in to the hosts one after another, because each ssh may ask for a passphrase on the terminal. It fails if
// nodes share a host. The caller calls Close.
func Connect(ctx context.Context, ssh SSH, nodes []nodearchive.Node) (*Fleet, error) {
	owners := map[string]string{}
	for _, node := range nodes {
		if other := owners[node.Host]; other != "" {
			return nil, fmt.Errorf("%s and %s are both on %s, but a host has room for one service: "+
				"install them with honua node install --root", other, node.Name, node.Host)
		}
		owners[node.Host] = node.Name
	}
	f := &Fleet{machines: map[string]*machine{}, unreachable: map[string]error{}, lease: ssh.lease}
	for _, node := range nodes {
		opened, err := ssh.open(ctx, node.Host)
		switch {
		case errors.Is(err, errUnreachable):
			f.unreachable[node.Name] = err
		case err != nil:
			f.Close()
			return nil, err
		default:
			f.machines[node.Name] = &machine{session: opened, uploaded: map[string]string{}}
		}
	}
	return f, nil
}

// Close ends the sessions, which releases the locks.
func (f *Fleet) Close() {
	var closed sync.WaitGroup
	for _, m := range f.machines {
		closed.Go(m.close)
	}
	closed.Wait()
}

// Lock keeps other runs off all reachable hosts. It takes them in one order, so that one of two runs gets them all.
func (f *Fleet) Lock(ctx context.Context, progress io.Writer) error {
	for _, node := range slices.Sorted(maps.Keys(f.machines)) {
		if err := f.machines[node].lock(ctx, f.lease, progress); err != nil {
			return err
		}
	}
	return nil
}

// lock waits for longer than a lease, so that it outlasts a run that has lost its connection.
func (m *machine) lock(ctx context.Context, lease time.Duration, progress io.Writer) error {
	const heldByOther = 1 // the exit status of flock
	patience := lease + lease/4
	deadline := time.Now().Add(patience)
	for attempt := 0; ; attempt++ {
		response, err := m.run(ctx, command{args: []string{"flock", "-n", "8"}})
		switch {
		case err != nil:
			return err
		case response.Status == 0:
			m.locked = true
			return nil
		case response.Status != heldByOther || len(response.Stderr) > 0:
			return fmt.Errorf("%s cannot be locked: %s", m.host, cleanOutput(string(response.Stderr)))
		case attempt == 0:
			fmt.Fprintf(progress, "Waiting up to %s for the lock on %s, which another honua cluster apply holds.\n", patience, m.host)
		case time.Now().After(deadline):
			return fmt.Errorf("%s %w; try again when that has finished", m.host, errLocked)
		}
		if !clock.Sleep(ctx, lease/60) {
			return context.Cause(ctx)
		}
	}
}

// Inspect returns the report of each node's host, and changes nothing. files names the files of an archive whose digests
// are wanted.
func (f *Fleet) Inspect(ctx context.Context, files []string) (map[string]Host, error) {
	nodes := slices.Sorted(maps.Keys(f.machines))
	reports := make([]Host, len(nodes))
	errs := make([]error, len(nodes))
	var inspected sync.WaitGroup
	for i, node := range nodes {
		inspected.Go(func() { reports[i], errs[i] = inspect(ctx, f.machines[node], files) })
	}
	inspected.Wait()
	hosts := map[string]Host{}
	for node, err := range f.unreachable {
		hosts[node] = Host{Unreachable: err.Error()}
	}
	for i, node := range nodes {
		if errors.Is(errs[i], errUnreachable) {
			reports[i] = Host{Unreachable: errs[i].Error()}
			errs[i] = nil
		} else if errs[i] != nil {
			errs[i] = fmt.Errorf("the host of %s cannot be inspected: %w", node, errs[i])
		}
		hosts[node] = reports[i]
	}
	return hosts, errors.Join(errs...)
}

// lockedMachine returns a node's host, if this run may change it. Each command then also proves that the lock is still
// held, because it needs the session that holds it.
func (f *Fleet) lockedMachine(node string) (*machine, error) {
	m := f.machines[node]
	if m == nil || !m.locked {
		return nil, fmt.Errorf("this run does not hold the lock on the host of %s", node)
	}
	return m, nil
}

// Perform has the installer on a node's host perform a request. The request travels on standard input.
func (f *Fleet) Perform(ctx context.Context, node string, request installer.Request) (response installer.Response, err error) {
	m, err := f.lockedMachine(node)
	if err != nil {
		return response, err
	}
	input, err := json.Marshal(request)
	if err != nil {
		return response, err
	}
	output, err := m.outputOf(ctx, command{
		args: []string{m.installer, "node", installer.StepCommand}, input: input,
		purpose: fmt.Sprintf("finish the operation %q", request.Operation), timeout: 2*installer.StepTimeout + commandTimeout,
	})
	if err != nil {
		return response, err
	}
	if err := json.Unmarshal(output, &response); err != nil {
		return response, fmt.Errorf("the response of %s is damaged: %w", m.host, err)
	}
	if response.Error != "" {
		return response, fmt.Errorf("on %s: %s", m.host, cleanOutput(response.Error))
	}
	if request.Operation == installer.Apply && request.Binary {
		delete(m.uploaded, installer.UploadedBinary) // it was renamed
	}
	return response, nil
}

// outputOf returns the standard output of a command that succeeds.
func (s *session) outputOf(ctx context.Context, c command) ([]byte, error) {
	response, err := s.run(ctx, c)
	if err == nil && response.Status != 0 {
		err = fmt.Errorf("%s failed on %s (exit status %d): %s", c.args[0], s.host, response.Status, cleanOutput(string(response.Stderr)))
	}
	return response.Stdout, err
}
