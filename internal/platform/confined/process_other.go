//go:build unix && !linux

package confined

import "syscall"

// attributes put a child into a process group of its own, to be killed as a whole.
func attributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
