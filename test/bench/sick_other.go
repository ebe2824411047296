//go:build !linux

package main

import (
	"context"
	"errors"
)

func initCell() {}

func sickNodes(context.Context, *bench) error {
	return errors.New("network namespaces exist on Linux only")
}
