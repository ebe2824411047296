package admintest

import (
	"context"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Guards is a HolderGuard and a DiskGuard of admin.Config that never objects.
type Guards struct{}

// RemoveUnlessLastHolder succeeds without removing anything.
func (Guards) RemoveUnlessLastHolder(context.Context, *pb.Caller, string) (uint64, error) {
	return 0, nil
}

// DiskError returns nil.
func (Guards) DiskError() error { return nil }

// ProbeDisk returns nil.
func (Guards) ProbeDisk(context.Context) error { return nil }

// DiskSlow returns false.
func (Guards) DiskSlow() bool { return false }
