//go:build !linux

package devcluster

import "syscall"

// processAttributes sets nothing on this system.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{} }
