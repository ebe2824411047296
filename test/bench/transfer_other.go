//go:build !linux

package main

import "context"

// These fail, because they need network namespaces or PostgreSQL.

func transferOnSlowLink(ctx context.Context, b *bench) error { return sickNodes(ctx, b) }

func transferOfFormats(ctx context.Context, b *bench) error { return sickNodes(ctx, b) }

func runTransfer(ctx context.Context, _ []string) error { return sickNodes(ctx, nil) }

func transferOfCaptures(ctx context.Context, b *bench) error { return postgis(ctx, b) }
