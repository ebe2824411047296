//go:build unix && !linux

package harness

import "syscall"

// processAttributes puts the process into its own group, so that Ctrl-C in the terminal reaches only the tests.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
