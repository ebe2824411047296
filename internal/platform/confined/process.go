// Package confined runs this binary as a child process with a memory limit, to parse untrusted input such as a
// repository or its data files. Such a process can end at any time without harm for the node.
package confined

import (
	"context"
	"io"
	"os"
	"os/exec"
	"runtime"
	"slices"
)

// Process is a child process. It is started, and then waits for its job.
type Process struct {
	cmd *exec.Cmd
	in  io.WriteCloser
	out io.Reader
	// cancel kills the process with everything it started.
	cancel context.CancelFunc
	// started is closed once the process runs, or could not be started, which err explains. end closes over.
	started, over chan struct{}
	err           error
}

// Start starts a program with a command and an environment, and does not wait until it runs. The caller calls End or
// Dismiss.
func Start(executable, command string, environment []string) *Process {
	ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // the process outlives the call that starts it
	p := &Process{cmd: exec.CommandContext(ctx, executable, command), cancel: cancel, started: make(chan struct{}), over: make(chan struct{})}
	p.cmd.Env = environment
	p.cmd.SysProcAttr = attributes()
	p.cmd.Cancel = p.Kill
	go func() {
		// The kernel kills the child when the thread that started it ends, so that thread is
		// kept until the child is gone.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		p.err = p.start()
		close(p.started)
		if p.err == nil {
			<-p.over
		}
	}()
	return p
}

func (p *Process) start() (err error) {
	p.in, err = p.cmd.StdinPipe()
	if err != nil {
		return err
	}
	p.out, err = p.cmd.StdoutPipe()
	if err != nil {
		return err
	}
	return p.cmd.Start()
}

// Pipes waits until the process runs, and returns its input and its output. If it could not be started, it returns why, and
// the process needs no End.
func (p *Process) Pipes() (in io.WriteCloser, out io.Reader, err error) {
	<-p.started
	if p.err != nil {
		p.cancel()
		return nil, nil, p.err
	}
	return p.in, p.out, nil
}

// Cancel kills the process, also if it does not run yet.
func (p *Process) Cancel() { p.cancel() }

// End waits for the end of the process. State is known then.
func (p *Process) End() error {
	defer p.cancel()
	defer close(p.over)
	return p.cmd.Wait()
}

// State says how the process ended. It is nil before End has returned.
func (p *Process) State() *os.ProcessState { return p.cmd.ProcessState }

// Dismiss kills an idle process, and waits for it to exit. Closing its input is not enough, because a process that is
// still starting or is suspended would not notice that.
func (p *Process) Dismiss() {
	in, _, err := p.Pipes()
	if err != nil {
		return
	}
	_ = in.Close()
	p.cancel()
	_ = p.End() // State tells more
}

const (
	// ExitMemory is the code with which a process ends that needs more memory than LimitMemory allows.
	ExitMemory = 66
	// exitCrash is the code with which the Go runtime ends.
	exitCrash = 2
)

// ReachedLimit reports whether a process ended because it needed more memory than LimitMemory allowed. A Go runtime without
// memory crashes in many ways, so a crash with more than half of the limit in use counts too.
func ReachedLimit(state *os.ProcessState, limit int64) bool {
	return state.ExitCode() == ExitMemory || (state.ExitCode() == exitCrash && MaxResident(state) > limit/2)
}

// Environment returns those of the named variables that are set. A child gets no others, because they may hold secrets of
// the node.
func Environment(names ...string) []string {
	var kept []string
	for _, name := range slices.Concat(names, systemVariables(), []string{"GOCOVERDIR", "GORACE"}) {
		if value, ok := os.LookupEnv(name); ok {
			kept = append(kept, name+"="+value)
		}
	}
	return kept
}
