//go:build !linux

package main

import (
	"context"
	"errors"
)

// postgis fails on this system, because the database comes from Debian's
// packages.
func postgis(context.Context, *bench) error {
	return errors.New("PostgreSQL is started on Linux only")
}

// attributes fails for the same reason.
func attributes(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// tables fails for the same reason.
func tables(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// captures fails for the same reason.
func captures(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// denseTiles fails for the same reason.
func denseTiles(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// lowZoom fails for the same reason.
func lowZoom(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// manyCaptures fails for the same reason.
func manyCaptures(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// firstCaptures is a stub that always fails, because the benchmarks can start PostgreSQL only on Linux.
func firstCaptures(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// projectedCapture fails for the same reason.
func projectedCapture(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyLeader fails for the same reason.
func busyLeader(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyLists fails for the same reason.
func busyLists(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyRates fails for the same reason.
func busyRates(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyLimits fails for the same reason.
func busyLimits(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyTable fails for the same reason.
func busyTable(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyLiveLayers fails for the same reason.
func busyLiveLayers(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// busyProxies fails for the same reason.
func busyProxies(ctx context.Context, b *bench) error { return postgis(ctx, b) }

// allShapes fails for the same reason.
func allShapes(ctx context.Context, b *bench) error { return postgis(ctx, b) }
