package devcluster

import "syscall"

// processAttributes keeps Ctrl-C in the terminal from reaching the nodes, because their parent stops them. It also
// makes them end with their parent, even if that is killed.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
