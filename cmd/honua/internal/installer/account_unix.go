//go:build unix

package installer

import "syscall"

// processAttributes makes a child process run as the account.
func (a *account) processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(a.uid), Gid: uint32(a.gid)}}
}
