//go:build !unix

package installer

import "syscall"

// processAttributes is never called here, because accounts are only created on Linux.
func (*account) processAttributes() *syscall.SysProcAttr { return nil }
