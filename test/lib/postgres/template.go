//go:build linux

package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"sync"
)

// Template is the name of a template database with PostGIS. Every server that [ForTest] starts has it.
const Template = "template_postgis"

// archivedData returns a tar file with the data folder of a new server. Each process builds it once, because initdb and
// CREATE EXTENSION are slow. The file is unlinked, so it disappears when the process exits.
var archivedData = sync.OnceValues(func() (*os.File, error) {
	ctx := context.Background()
	dir, err := os.MkdirTemp("", "postgres")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	s, err := New(ctx, dir, 0)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(s.Run(ctx, "postgres", "CREATE DATABASE "+Template), s.Run(ctx, Template, "CREATE EXTENSION postgis"), s.Close()); err != nil {
		return nil, err
	}
	archive, err := os.CreateTemp(dir, "data.tar")
	if err != nil {
		return nil, err
	}
	if out, err := exec.CommandContext(ctx, "tar", "-c", "-f", archive.Name(), "-C", dir, "data").CombinedOutput(); err != nil {
		return nil, errors.Join(fmt.Errorf("tar: %w\n%s", err, out), archive.Close())
	}
	return archive, nil
})

// unpackData puts the data folder of a new server into dir.
func unpackData(ctx context.Context, dir string) error {
	archive, err := archivedData()
	if err != nil {
		return err
	}
	unpack := exec.CommandContext(ctx, "tar", "-x", "-C", dir)
	unpack.Stdin = io.NewSectionReader(archive, 0, math.MaxInt64)
	if out, err := unpack.CombinedOutput(); err != nil {
		return fmt.Errorf("tar: %w\n%s", err, out)
	}
	return give(dir)
}
