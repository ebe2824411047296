package confined

import (
	"os"
	"syscall"
)

// systemVariables returns the environment variables that every process needs on this operating system.
func systemVariables() []string {
	return []string{"SYSTEMROOT", "TEMP", "TMP", "PATHEXT", "USERPROFILE"}
}

// attributes keep Ctrl+C from reaching the child, so that its parent decides when it exits.
func attributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}

// Kill kills the process. Its descendants exit when their pipes close. Call it after Pipes.
func (p *Process) Kill() error { return p.cmd.Process.Kill() }

// MaxResident returns 0, because Windows does not report the peak memory of a process that has exited.
func MaxResident(*os.ProcessState) int64 { return 0 }
