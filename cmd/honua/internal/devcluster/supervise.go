package devcluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// stopWithin is how long a node may take to stop before it is killed.
const stopWithin = 10 * time.Second

// RestartPolicy says what happens after a node dies.
type RestartPolicy struct {
	// Never means that the node is not started again.
	Never bool
	// After is the pause before it is started again.
	After time.Duration
}

// supervisor keeps one node running.
type supervisor struct {
	node       Node
	executable string
	restart    RestartPolicy
	// started is called with the id of each new process, and died with the reason when a process ends.
	started func(pid int)
	died    func(reason string)
}

// run returns when the context has ended and the process has stopped. It stays on one thread, because the kernel ends
// the child when the thread that started it ends.
func (v *supervisor) run(ctx context.Context) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	for ctx.Err() == nil {
		v.died(v.once(ctx))
		if ctx.Err() != nil {
			return
		}
		if v.restart.Never {
			<-ctx.Done()
			return
		}
		clock.Sleep(ctx, v.restart.After)
	}
}

// once runs the process to its end and says how it ended.
func (v *supervisor) once(ctx context.Context) string {
	log, err := os.OpenFile(v.node.logFile(), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err.Error()
	}
	command := exec.CommandContext(ctx, v.executable, "server", "--config", v.node.configFile(), "--dev")
	command.Stdout = log
	command.Stderr = log
	// When the context ends, the process is asked to stop. It is killed if it does not stop in time.
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	command.WaitDelay = stopWithin
	command.SysProcAttr = processAttributes()
	err = command.Start()
	// The child has its own descriptor of the log file.
	_ = log.Close()
	if err != nil {
		return err.Error()
	}
	v.started(command.Process.Pid)
	if err := command.Wait(); err != nil {
		return err.Error()
	}
	return "exit status 0"
}

// logTail returns the end of a node's log, to show why it did not start.
func logTail(node Node) string {
	const limit = 2000
	content, err := os.ReadFile(node.logFile())
	if err != nil {
		return err.Error()
	}
	if len(content) > limit {
		content = content[len(content)-limit:]
	}
	return fmt.Sprintf("--- end of %s\n%s", node.logFile(), terminal.Sanitize(string(content)))
}
