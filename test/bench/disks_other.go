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

func mixedReleases(context.Context, *bench) error {
	return errors.New("mixed releases are measured on Linux only")
}

func partition(ctx context.Context, _ *bench) error { return runPartition(ctx, nil) }

func runPartition(context.Context, []string) error {
	return errors.New("packets are dropped on Linux only")
}
