package filediff

import (
	"context"
	"iter"
	"path"

	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// maxSampleBytes limits the total size of the files that are read only because they share a folder with a changed file.
const maxSampleBytes = 64 << 20

// patternOf returns the pattern folder/*.ext that matches the files with the same folder and extension as the named file.
func patternOf(name string) string {
	return path.Join(path.Dir(name), "*"+fileformat.Extension(name))
}

// filesBeside returns the files that match patternOf(name), whether they changed or not. Each changed file among them is
// represented by its old version, or by its new version if the file was added. Outside a Git repository it returns nil.
func (r *run) filesBeside(name string) []version {
	if r.selection.unchanged == nil {
		return nil
	}
	if r.changedByPattern == nil {
		r.changedByPattern = map[string][]version{}
		for _, p := range r.selection.pairs {
			v := p.old
			if v == nil {
				v = p.next
			}
			if p.skip == "" {
				r.changedByPattern[patternOf(p.name())] = append(r.changedByPattern[patternOf(p.name())], v)
			}
		}
	}
	return append(r.selection.unchanged(name), r.changedByPattern[patternOf(name)]...)
}

// sampleFiles yields temporary copies of up to `limit` files, picked at even intervals from `versions`. The copies are
// deleted when the iteration ends. A file that cannot be copied is silently skipped, because the sample only helps to
// judge other files.
func (r *run) sampleFiles(ctx context.Context, versions []version, limit int) iter.Seq[*staged] {
	return func(yield func(*staged) bool) {
		if len(versions) == 0 {
			return
		}
		w, err := newWorkspace(r.seed)
		if err != nil {
			r.fatal = err
			return
		}
		defer w.close()
		var size int64
		count := min(limit, len(versions))
		for i := 0; i < count && size < maxSampleBytes && ctx.Err() == nil; i++ {
			file, err := w.stage(ctx, versions[i*len(versions)/count])
			if err != nil {
				continue
			}
			size += file.size()
			if !yield(file) {
				return
			}
		}
	}
}

// readAlone reads one version of a file, without comparing it with another. For a JSON file, it first tries the options
// that folderOptions has detected for the file's folder, if any. The caller must call `release`.
func (r *run) readAlone(ctx context.Context, file *staged) (s *side, release func()) {
	s = &side{staged: file, indexes: file.workspace.newCache(file.size())}
	if inFolder, found := r.optionsByPattern[patternOf(file.files[0].Path)]; found && file.isJSON(r.options) {
		options := r.options.Options
		options.Records = inFolder.Records
		options.X = inFolder.X
		options.Y = inFolder.Y
		options.WKT = inFolder.WKT
		s.read(ctx, options)
	}
	if s.index == nil {
		s.read(ctx, r.options.Options)
	}
	return s, func() {
		s.close()
		s.indexes.Close()
	}
}
