//go:build unix

package confined

import (
	"os"
	"runtime"
	"syscall"
)

// systemVariables returns the environment variables that every process needs on this operating system.
func systemVariables() []string { return nil }

// Kill kills the process and its descendants. Call it after Pipes.
func (p *Process) Kill() error { return syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) }

// MaxResident returns the peak resident memory of a process that has exited, in bytes.
func MaxResident(state *os.ProcessState) int64 {
	usage, ok := state.SysUsage().(*syscall.Rusage)
	if !ok {
		return 0
	}
	if runtime.GOOS == "darwin" {
		return usage.Maxrss
	}
	return usage.Maxrss * 1024
}
