//go:build !linux

package main

import (
	"context"
	"errors"
)

func slowDisks(context.Context, *bench) error {
	return errors.New("disks are slowed down on Linux only")
}

func slowLeader(ctx context.Context, b *bench) error { return slowDisks(ctx, b) }

func slowStable(ctx context.Context, b *bench) error { return slowDisks(ctx, b) }

func quiet(context.Context, *bench) error {
	return errors.New("disk writes are counted on Linux only")
}
