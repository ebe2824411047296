package parser

import (
	"crypto/sha256"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
)

// maxSharedModels and maxSharedBytes limit the results of ParseShared. A model counts with the size of its files.
const (
	maxSharedModels = 1 << 12
	maxSharedBytes  = 32 << 20
)

// sharedModel is an environment's latest valid result, with the input that it was parsed from.
type sharedModel struct {
	dialect model.Dialect
	files   [sha256.Size]byte
	data    []model.DataFile
	parsed  Parsed
}

// ParseShared is like Parse, but its results share memory and must not be changed. If only the contents of data files have
// changed since the last call for the environment, as with each commit of a feed, it parses nothing.
func (c *Cache) ParseShared(dialect model.Dialect, environment string, files []File, data []model.DataFile) Parsed {
	// Files that were not read appear only in errors, and results with errors are not cached.
	read := slices.DeleteFunc(slices.Clone(data), func(f model.DataFile) bool { return f.SHA256 == "" })
	if c == nil || len(read) == 0 {
		return c.Parse(dialect, environment, files, data)
	}
	next := &sharedModel{dialect: dialect, files: hashOfFiles(environment, files), data: read}
	if last, ok := c.models.Get(environment); ok && last.parsesLike(next) {
		next.parsed = last.parsed
		next.parsed.Model = withContents(last.parsed.Model, changedFiles(last.data, read))
	} else {
		next.parsed = c.Parse(dialect, environment, files, data)
		next.parsed.Problems = slices.Clip(next.parsed.Problems)
	}
	// A model that reads no data file lists their hashes in Model.Files, which withContents does not update.
	hasFiles := func(s model.DataSource) bool { return len(s.Files) > 0 }
	if model := next.parsed.Model; model != nil && slices.ContainsFunc(model.DataSources, hasFiles) {
		c.models.Add(environment, next, SizeOf(files, read))
	}
	return next.parsed
}

// Forget makes the next ParseShared for an environment build a new model.
func (c *Cache) Forget(environment string) {
	if c != nil {
		c.models.Remove(environment)
	}
}

// parsesLike reports whether the parser takes the same decisions for both inputs. Of a data file it considers the path, and
// whether it is empty.
func (s *sharedModel) parsesLike(other *sharedModel) bool {
	alike := func(a, b model.DataFile) bool { return a.Path == b.Path && (a.Size == 0) == (b.Size == 0) }
	return s.dialect == other.dialect && s.files == other.files && slices.EqualFunc(s.data, other.data, alike)
}

// changedFiles compares two lists with the same paths, and returns the new versions by path.
func changedFiles(before, after []model.DataFile) map[string]model.DataFile {
	changed := map[string]model.DataFile{}
	for i, file := range after {
		if file != before[i] {
			changed[file.Path] = file
		}
	}
	return changed
}

// withContents returns the model with new versions of some data files.
func withContents(m *model.Model, changed map[string]model.DataFile) *model.Model {
	if len(changed) == 0 {
		return m
	}
	next := *m
	next.DataSources = slices.Clone(m.DataSources)
	isChanged := func(file model.DataFile) bool { return changed[file.Path].Path != "" }
	for i := range next.DataSources {
		source := &next.DataSources[i]
		if !slices.ContainsFunc(source.Files, isChanged) {
			continue
		}
		single := source.Data == source.Files[0]
		source.Files = slices.Clone(source.Files)
		for k, file := range source.Files {
			if isChanged(file) {
				source.Files[k] = changed[file.Path]
			}
		}
		if single {
			source.Data = source.Files[0]
		} else {
			source.Data = (&parser{model: m}).summary(source.Data.Path, source)
		}
	}
	return &next
}

// SizeOf returns the bytes with which the model of some files counts in a cache.
func SizeOf(files []File, data []model.DataFile) (size int) {
	for _, file := range files {
		size += len(file.Content)
	}
	for _, file := range data {
		size += len(file.Path) + len(file.SHA256)
	}
	return size
}
