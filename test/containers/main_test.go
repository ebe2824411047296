//go:build docker

package containers

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	superviseCommand = "supervise"
	restartMessage   = "supervise: restarting the node"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == superviseCommand {
		os.Exit(supervise(os.Args[2], os.Args[3:]))
	}
	os.Exit(harness.Main(m))
}

// supervise runs a node, and restarts it after SIGKILL, as the systemd unit and the Compose file do. After killing a
// child, the OOM killer can kill the node too, because the child's memory is not freed immediately.
//
// The test cannot use Docker's restart policy, which would reset the container's count of OOM kills.
func supervise(program string, args []string) (exitCode int) {
	for {
		node := exec.Command(program, args...)
		node.Stdout = os.Stdout
		node.Stderr = os.Stderr
		err := node.Run()
		if err == nil {
			return 0
		}
		fmt.Fprintln(os.Stderr, "supervise:", err)
		if node.ProcessState == nil || node.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
			return 1
		}
		fmt.Fprintln(os.Stderr, restartMessage)
	}
}
