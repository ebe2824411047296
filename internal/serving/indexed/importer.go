package indexed

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// inheritLimit is how long an import waits for column indexes, well within the default staging timeout. Their builds continue.
const inheritLimit = 15 * time.Second

func specOf(d registry.Dataset) dataset.Spec { return dataset.SpecOf(*d.Source, d.Layer) }

// Identify implements registry.Importer.
func (*Driver) Identify(d registry.Dataset) (key string, size int64) {
	spec := specOf(d)
	return spec.Key(), spec.Size()
}

// Import implements registry.Importer.
func (d *Driver) Import(ctx context.Context, set registry.Dataset, progress func(done int64)) error {
	err := d.indexes().Import(ctx, specOf(set), progress)
	if err == nil && set.Predecessor != nil {
		ctx, cancel := context.WithTimeout(ctx, inheritLimit)
		defer cancel()
		d.indexes().InheritColumns(ctx, specOf(*set.Predecessor), specOf(set))
	}
	return err
}

// Prune implements registry.Importer.
func (d *Driver) Prune(keep []registry.Dataset, removed func(sha256 string) bool) error {
	kept := make([]dataset.Kept, len(keep))
	for i, set := range keep {
		if set.Key == "" {
			set.Key = specOf(set).Key()
		}
		kept[i] = dataset.Kept{Key: set.Key, Files: dataset.FilesOf(set.Source)}
	}
	return d.indexes().Prune(kept, removed)
}

// EvictCaptures gives up the indexes of the captures that are not retained.
func (d *Driver) EvictCaptures(retained func(sha256 string) bool) {
	d.indexes().EvictCaptures(retained)
}

// indexes returns the cache of the configuration, or else one in memory that goes when its user does.
func (d *Driver) indexes() *dataset.Cache {
	if d.config.Indexes != nil {
		return d.config.Indexes
	}
	config := dataset.Config{Logger: d.config.Logger}
	if d.config.RepositoryDirectory != "" {
		config.Locate = func(file model.DataFile) string { return filepath.Join(d.config.RepositoryDirectory, file.SHA256) }
	}
	return dataset.NewCache(config)
}

// unavailable turns the error of an import into that of a source.
func unavailable(err error) error {
	if file, ok := errors.AsType[*dataset.FileError](err); ok {
		return fmt.Errorf("%s: %w: %s", file.Path, geo.ErrUnavailable, file.Reason)
	}
	return fmt.Errorf("%w: %w", geo.ErrUnavailable, err)
}

// IndexOf returns the index from which a layer is served, or nil if another driver serves it. The caller closes it.
func IndexOf(ctx context.Context, layer *registry.Layer) (*index.Index, error) {
	opened, err := layer.Source(ctx)
	s, ours := opened.(*source)
	if !ours {
		return nil, err
	}
	now, err := s.acquire(ctx)
	if err != nil {
		return nil, err
	}
	return now.Index, nil
}
