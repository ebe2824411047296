package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/internal/blobstore/delta"
	half "github.com/honua-io/honua-gitops/reconciler/node"
)

// transferOfCaptures measures how much of a capture is sent after some rows have changed.
func transferOfCaptures(ctx context.Context, b *bench) error {
	return withCaptureDatabase(ctx, b, (*tableRun).countCaptureDeltas)
}

// countCaptureDeltas encodes the files of a real cluster again, because its loopback interface also carries the table.
func (r *tableRun) countCaptureDeltas(ctx context.Context) error {
	if err := r.create(ctx, "parcels", r.rows); err != nil {
		return err
	}
	r.layers = map[string][]string{bulkEnvironment: {tableLayer("parcels", "parcels", "")}, urgentEnvironment: nil}
	stop, err := r.start(ctx, nil)
	if err != nil {
		return err
	}
	defer stop()
	folder := filepath.Join(clusterDirectory(r.nodes[0]), half.DataFolder)
	for _, load := range []struct {
		name  string
		every int
	}{{"ten-rows", r.rows / 10}, {"1-percent", 100}} {
		base, err := newestFile(folder)
		if err != nil {
			return err
		}
		if _, err := r.admin.Exec(ctx, "UPDATE parcels SET name = name || 'a' WHERE id % $1 = $1 / 2", load.every); err != nil {
			return err
		}
		if _, err := (&captureRun{tableRun: r}).take(ctx, "Published"); err != nil {
			return err
		}
		file, err := newestFile(folder)
		if err != nil {
			return err
		}
		sent, size, err := deltaBytes(base, file)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("transfer/captures/%d/%s", r.rows, load.name)
		r.add(name+"/file", "MB", goal{}, float64(size)/1e6)
		r.add(name+"/sent", "%", goal{}, 100*float64(sent)/float64(size))
	}
	return nil
}

func newestFile(folder string) (string, error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return "", err
	}
	var newest os.FileInfo
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return "", err
		}
		if newest == nil || info.ModTime().After(newest.ModTime()) {
			newest = info
		}
	}
	if newest == nil {
		return "", fmt.Errorf("%s is empty", folder)
	}
	return filepath.Join(folder, newest.Name()), nil
}

// deltaBytes returns the bytes in the segments of a file for a node that has the base, and the file's size.
func deltaBytes(basePath, path string) (sent, size int64, err error) {
	base, err := os.Open(basePath)
	if err != nil {
		return 0, 0, err
	}
	defer base.Close()
	file, err := os.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer file.Close()
	info, err := base.Stat()
	if err != nil {
		return 0, 0, err
	}
	options := delta.Options{Compress: true, Base: io.NewSectionReader(base, 0, info.Size())}
	encoder := new(delta.Codec).NewEncoder(options, func(s delta.Segment) error {
		sent += int64(len(s.Data))
		return nil
	})
	size, err = io.Copy(encoder, file)
	err = errors.Join(err, encoder.Flush())
	return sent, size, err
}
