package filediff

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Many repositories have one file for each feature. Alone, such a file gives signs nothing to go by: every move is a move
// of all features, and a new one at 0,0 is near all others. So the small files of one folder and shape are judged as one layer.

const (
	// maxSmallFeatures is the most features that a small file has.
	maxSmallFeatures = 4
	// A folder's changed files are judged among minNeighbours unchanged ones, or among neighboursPerChange for each. With
	// fewer, the removed files could be a large share of the sample, but not of the folder.
	minNeighbours       = 1000
	neighboursPerChange = 10
)

// smallFile has the features of both versions of a small file.
type smallFile struct {
	// file is nil if it is unchanged.
	file      *File
	path      string
	shape     string
	old, next []reader.Feature
}

// smallFiles are the changed small files, by a pattern for their folder and extension.
type smallFiles struct {
	byPattern map[string][]smallFile
}

// add remembers a compared file if it is small.
func (s *smallFiles) add(file *File, before, after *side) {
	one, isSmall := newSmallFile(file.Path, before, after)
	if !isSmall {
		return
	}
	if s.byPattern == nil {
		s.byPattern = map[string][]smallFile{}
	}
	one.file = file
	pattern := patternOf(file.Path)
	s.byPattern[pattern] = append(s.byPattern[pattern], one)
}

func newSmallFile(name string, before, after *side) (one smallFile, isSmall bool) {
	one.path = name
	for _, s := range []*side{before, after} {
		if s.index == nil {
			continue
		}
		if s.index.Len() > maxSmallFeatures || s.size() > smallBytes {
			return one, false
		}
		one.shape = cmp.Or(one.shape, shapeOf(s.index))
	}
	one.old = featuresOf(name, before.index)
	one.next = featuresOf(name, after.index)
	return one, one.shape != ""
}

// shapeOf returns what the files of one layer have in common, or "" for an empty file. Single features often lack some
// properties. A file with several may be a layer of its own, so its columns count too.
func shapeOf(x *index.Index) string {
	if x.Len() == 0 {
		return ""
	}
	shape := []string{strings.TrimPrefix(x.GeometryType(), "Multi")}
	if x.Len() > 1 {
		for _, column := range x.Columns() {
			shape = append(shape, column.Name)
		}
		slices.Sort(shape[1:])
	}
	return strings.Join(shape, "\x00")
}

// featuresOf copies the features of an index, which may be nil. Their ids are their place and the file's name.
func featuresOf(name string, x *index.Index) (features []reader.Feature) {
	for row := 0; x != nil && row < x.Len(); row++ {
		features = append(features, reader.Feature{
			ID:         rawjson.Quote(strconv.Itoa(row) + " " + name),
			GeoJSON:    bytes.Clone(x.Geometry(row)),
			Properties: bytes.Clone(x.Properties(row)),
		})
	}
	return features
}

// judgeSmallFiles looks for signs of a broken export in files that have too few features to be checked alone. It groups
// the files by folder and structure, and checks each group as if it were one layer. Signs that mean little for one
// small file, such as outliers, are replaced by the signs found in the group; see needsGroup. A group with several
// changed files also gets one summary.
func (r *run) judgeSmallFiles(ctx context.Context) error {
	for _, pattern := range slices.Sorted(maps.Keys(r.small.byPattern)) {
		changed := r.small.byPattern[pattern]
		groups := map[string][]smallFile{}
		for _, one := range slices.Concat(changed, r.readNeighbours(ctx, changed)) {
			groups[one.shape] = append(groups[one.shape], one)
		}
		for _, shape := range slices.Sorted(maps.Keys(groups)) {
			group := groups[shape]
			if len(group) == 1 || group[0].file == nil {
				continue
			}
			if err := judgeGroup(ctx, pattern, group); err != nil {
				return err
			}
			if files := changedFiles(group); len(files) > 1 {
				r.report.Folders = append(r.report.Folders, newFolder(pattern, files))
			}
		}
	}
	return nil
}

func changedFiles(group []smallFile) (files []*File) {
	for _, one := range group {
		if one.file != nil {
			files = append(files, one.file)
		}
	}
	return files
}

// readNeighbours returns a sample of the unchanged small files in the same folder as the changed files.
func (r *run) readNeighbours(ctx context.Context, changed []smallFile) (small []smallFile) {
	limit := max(minNeighbours, neighboursPerChange*len(changed))
	for file := range r.sampleFiles(ctx, r.selection.unchanged(changed[0].path), limit) {
		if file.size() > smallBytes {
			continue
		}
		s, release := r.readAlone(ctx, file)
		if one, isSmall := newSmallFile(file.files[0].Path, s, s); isSmall {
			small = append(small, one)
		}
		release()
	}
	return small
}

// judgeGroup compares the files as one layer. The changed ones come first. Each sign goes to the first file that raises it.
func judgeGroup(ctx context.Context, pattern string, group []smallFile) error {
	before, err := joinFiles(group, func(one smallFile) []reader.Feature { return one.old })
	if err != nil {
		return err
	}
	defer before.Index.Close()
	after, err := joinFiles(group, func(one smallFile) []reader.Feature { return one.next })
	if err != nil {
		return err
	}
	defer after.Index.Close()
	changed := map[string]*File{}
	for _, file := range changedFiles(group) {
		changed[file.Path] = file
		file.Data.Signs = slices.DeleteFunc(file.Data.Signs, func(sign datachange.Sign) bool {
			return needsGroup(sign) && !slices.Contains(file.readingSigns, sign)
		})
	}
	return compare.WithReview(ctx, before, after, func(review *compare.Review) error {
		for _, sign := range review.Change.Signs {
			if sign.IsContactDetails() { // contact details are reported for each file, not for the group
				continue
			}
			file := group[0].file
			for d := range review.Features(ctx, compare.Options{Sign: sign.Code}) {
				_, name, _ := strings.Cut(string(rawjson.Plain(rawjson.Member(d.Feature, "id"))), " ")
				if changed[name] != nil {
					file = changed[name]
					break
				}
			}
			sign.Message = fmt.Sprintf("among %s small files of %s, %s", quantity.Number(len(group)), pattern, sign.Message)
			file.Data.Signs = append(file.Data.Signs, sign)
			file.Differs = true
			file.grouped = true
		}
		return nil
	})
}

// needsGroup reports whether a sign says little about one small file. Damage to the file itself stays a sign.
func needsGroup(sign datachange.Sign) bool {
	return !slices.Contains([]string{model.SignNewDefects, model.SignIncomplete, model.SignCountDropped}, sign.Code)
}

// joinFiles indexes one version of the files. The caller closes the index.
func joinFiles(group []smallFile, version func(smallFile) []reader.Feature) (compare.ReviewSide, error) {
	var content bytes.Buffer
	w := index.NewWriter(&content, index.Options{Dialect: dialects.Newest, Several: true, Schemaless: true})
	for _, one := range group {
		w.File(one.path)
		if err := w.Begin(reader.Schema{}); err != nil {
			return compare.ReviewSide{}, err
		}
		for _, feature := range version(one) {
			if err := w.Add(&feature); err != nil {
				return compare.ReviewSide{}, err
			}
		}
	}
	if err := w.Close(); err != nil {
		return compare.ReviewSide{}, err
	}
	x, err := index.Load(content.Bytes())
	return compare.ReviewSide{Index: x, Layer: &model.Layer{}}, err
}
