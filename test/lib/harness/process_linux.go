package harness

import "syscall"

// processAttributes puts the process into its own group, so that Ctrl-C in the terminal reaches only the tests. It
// also makes the process end with this one at the latest.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
