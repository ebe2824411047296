package registry

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/aspect"
)

// Dataset is a data source with files of the repository, as one layer reads it. The layer takes part because it chooses
// the table, the reference system and the types of columns.
type Dataset struct {
	Source *model.DataSource
	Layer  *model.Layer
	// Predecessor is the dataset from which the layer is served now. Only Prepare sets it, and it may be nil.
	Predecessor *Dataset
	// Key is the result of Importer.Identify, or empty if that is not known yet.
	Key string
}

// Importer is the Driver of all files of the repository. It serves them from indexes, which it keeps as a cache. Its Open
// builds an index that is missing, however long that takes.
type Importer interface {
	Driver

	// Identify returns a key that is equal for datasets with the same index, and the size of the files in bytes.
	Identify(Dataset) (key string, size int64)
	// Import builds the index unless it exists. progress is told about how many bytes of the files are done.
	Import(ctx context.Context, d Dataset, progress func(done int64)) error
	// Prune deletes the indexes that are neither kept nor in use, and all that were made from a removed file.
	Prune(keep []Dataset, removed func(sha256 string) bool) error
}

// isCommitted reports whether the data of a source are files of the repository.
func isCommitted(source *model.DataSource) bool { return source.Data.SHA256 != "" }

// namesStoredFile reports whether a connection string has the name under which a file of the repository is on disk.
func (r *Registry) namesStoredFile(connection string) bool {
	words := strings.FieldsFunc(strings.ToLower(connection), func(c rune) bool { return !strings.ContainsRune("0123456789abcdef", c) })
	return r.config.Stored != nil && slices.ContainsFunc(words, func(word string) bool { return len(word) == 2*sha256.Size && r.config.Stored(word) })
}

// datasets returns the dataset of each layer that reads files of the repository.
func datasets(m *model.Model) []Dataset {
	sources := make(map[string]*model.DataSource, len(m.DataSources))
	for i := range m.DataSources {
		if source := &m.DataSources[i]; isCommitted(source) {
			sources[source.ID] = source
		}
	}
	found := make([]Dataset, 0, len(sources))
	for _, service := range m.Services {
		for i := range service.Layers {
			if source := sources[service.Layers[i].DataSource]; source != nil {
				found = append(found, Dataset{Source: source, Layer: &service.Layers[i]})
			}
		}
	}
	return found
}

// appendDatasets adds the datasets that the catalog's layers read, with their keys.
func (c *Catalog) appendDatasets(list []Dataset) []Dataset {
	list = slices.Grow(list, len(c.bindings))
	for _, b := range c.bindings {
		if b.dataset.Source != nil {
			list = append(list, b.dataset)
		}
	}
	return list
}

// unserved returns the datasets of a model, except for those that its environment serves without a fault.
func (r *Registry) unserved(model *model.Model) []Dataset {
	current, release, ok := r.Current(model.Environment)
	if !ok {
		return datasets(model)
	}
	defer release()
	unserved := slices.DeleteFunc(datasets(model), func(d Dataset) bool {
		served := current.layerWith(d)
		return served != nil && served.binding.open.Load() != nil && !served.Failing()
	})
	for i, d := range unserved {
		if served := current.byID[d.Layer.ID]; served != nil && served.Committed() {
			unserved[i].Predecessor = &Dataset{Source: &served.binding.spec, Layer: served.definition}
		}
	}
	return unserved
}

// layerWith returns the layer that has the same definition and files as a dataset, or nil.
func (c *Catalog) layerWith(d Dataset) *Layer {
	layer := c.byID[d.Layer.ID]
	if layer == nil || aspect.Changed(layer.definition, d.Layer)|aspect.Changed(&layer.binding.spec, d.Source) != aspect.None {
		return nil
	}
	return layer
}

// Prepare builds the missing indexes of a model whose files are on disk, so that neither Build nor a request waits for
// them. It goes on after a failure, and returns the first one. progress counts bytes, and may be nil.
func (r *Registry) Prepare(ctx context.Context, model *model.Model, progress func(done, total int64)) error {
	if r.config.Importer == nil {
		return nil
	}
	if progress == nil {
		progress = func(_, _ int64) {}
	}
	var distinct []Dataset
	var sizes []int64
	var done, total int64
	seen := make(map[string]bool)
	for _, d := range r.unserved(model) {
		if key, size := r.config.Importer.Identify(d); !seen[key] {
			seen[key] = true
			distinct = append(distinct, d)
			sizes = append(sizes, size)
			total += size
		}
	}
	var first error
	for i, d := range distinct {
		err := r.config.Importer.Import(ctx, d, func(part int64) { progress(done+part, total) })
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil && first == nil {
			first = fmt.Errorf("layer %q, data source %q: %w", d.Layer.ID, d.Source.ID, err)
		}
		done += sizes[i]
		progress(done, total)
	}
	return first
}

// Prune deletes the indexes that neither a catalog nor one of the models needs. An index of a removed file is deleted in
// any case, and its layers become unavailable. removed may be nil.
func (r *Registry) Prune(keep []*model.Model, removed func(sha256 string) bool) error {
	if r.config.Importer == nil {
		return nil
	}
	var kept []Dataset
	listed := make(map[string]*Catalog) // one for each environment
	r.mu.Lock()
	for c := range r.live {
		listed[c.environment] = c
		kept = c.appendDatasets(kept)
	}
	r.mu.Unlock()
	for _, model := range keep {
		c := listed[model.Environment]
		isListed := func(d Dataset) bool { return c != nil && (c.bound == model || c.layerWith(d) != nil) }
		kept = append(kept, slices.DeleteFunc(datasets(model), isListed)...)
	}
	return r.config.Importer.Prune(kept, removed)
}

// CaptureEvictor is an Importer that can close the indexes of captures while they are in use.
type CaptureEvictor interface {
	EvictCaptures(retained func(sha256 string) bool)
}

// EvictCaptures gives up the indexes of the captures that are not retained, even if they are in use. Prune deletes them.
func (r *Registry) EvictCaptures(retained func(sha256 string) bool) {
	if importer, ok := r.config.Importer.(CaptureEvictor); ok {
		importer.EvictCaptures(retained)
	}
}
