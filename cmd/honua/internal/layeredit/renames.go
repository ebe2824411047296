package layeredit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/dataset/columnname"
	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

// This file detects the columns that an export has renamed, so that their descriptions, translations and other references in the
// layer can be renamed too.

// maxEarlierCommits limits how far back to search for the data from before a rename. The rename itself may already be committed,
// so looking at HEAD is not enough.
const maxEarlierCommits = 10

// Columns holds the changes to a layer's column list that the user asks for. Update applies them in addition to the
// changes that it detects in the data.
type Columns struct {
	// Add lists further columns to publish.
	Add []string
	// Rename maps old column names to new ones. Renames that are not listed here are detected from the data.
	Rename map[string]string
}

// findRenames looks for the new names of the layer's columns that are missing from the data. It returns a map from old
// names to new names, which omits the columns for which it found none.
func (e *Editor) findRenames(ctx context.Context, s *subject, source model.DataSource, found *inspection, given Columns) (map[string]string, error) {
	used := append(model.PropertyNames(s.layer.Properties), s.layer.IDColumn)
	present := model.PropertyNames(found.Columns)
	gone := slices.DeleteFunc(slices.Clone(used), func(name string) bool { return name == "" || slices.Contains(present, servedName(source, name)) })
	unused := slices.DeleteFunc(slices.Clone(present), func(name string) bool { return spellingIn(used, name, source) != "" })
	renames := map[string]string{}
	adopt := func(from, to string) {
		if slices.Contains(gone, from) && slices.Contains(unused, to) {
			renames[from] = to
			gone = slices.DeleteFunc(gone, func(name string) bool { return name == from })
			unused = slices.DeleteFunc(unused, func(name string) bool { return name == to })
		}
	}
	for _, typed := range slices.Sorted(maps.Keys(given.Rename)) {
		from := cmp.Or(spellingIn(gone, typed, source), typed)
		to := servedName(source, given.Rename[typed])
		switch {
		case !slices.Contains(gone, from):
			return nil, fmt.Errorf("--rename: %q is no column of the layer that the data have lost", from)
		case !slices.Contains(unused, to):
			return nil, fmt.Errorf("--rename: %q is no column of the data that the layer does not list yet", to)
		}
		adopt(from, to)
	}
	if len(gone) == 0 || len(unused) == 0 {
		return renames, nil
	}
	byValues, isKnown := e.renamesByValues(ctx, s, source, found.Layer, gone)
	for from, to := range byValues {
		adopt(from, to)
	}
	// Match similar names, such as install_date and InstallDate, even if the values changed too.
	for _, from := range slices.Clone(gone) {
		if at := slices.IndexFunc(unused, func(to string) bool { return lettersOf(to) == lettersOf(from) }); at >= 0 {
			adopt(from, unused[at])
		}
	}
	if !isKnown && len(gone) == 1 && len(given.Add) == 1 {
		// There are no earlier data to compare. If exactly one column is gone and the user adds exactly one, assume a
		// rename.
		adopt(gone[0], servedName(source, given.Add[0]))
	}
	return renames, nil
}

func lettersOf(name string) string { return strings.ReplaceAll(columnname.Words(name), " ", "") }

// renamesByValues detects renames by comparing values, as `honua diff` does. It compares the current data with the
// newest committed data that has one of the columns in `gone`. isKnown is false if no recent commit has such data, or
// if the comparison fails.
func (e *Editor) renamesByValues(ctx context.Context, s *subject, source model.DataSource, layer model.Layer, gone []string) (renames map[string]string, isKnown bool) {
	if source.Path == "" {
		return nil, false
	}
	before := e.earlierData(ctx, s, gone)
	if before == nil {
		return nil, false
	}
	defer before.Close()
	after, err := e.indexes.Open(ctx, dataset.SpecOf(source, withAllColumns(layer)))
	if err != nil {
		return nil, false
	}
	defer after.Close()
	renames = map[string]string{}
	sides := [2]compare.ReviewSide{{Index: before, Layer: &model.Layer{}}, {Index: after, Layer: &model.Layer{}}}
	err = compare.WithReview(ctx, sides[0], sides[1], func(review *compare.Review) error {
		for _, r := range review.Change.Columns.Renamed {
			renames[r.From] = r.To
		}
		return nil
	})
	return renames, err == nil
}

// earlierData searches recent commits, newest first, for one in which the layer's data has any of the given columns. It
// returns that data as an index.Index, which the caller must close. It returns nil if it finds no such commit.
func (e *Editor) earlierData(ctx context.Context, s *subject, columns []string) *index.Index {
	for back := range maxEarlierCommits {
		commit, err := gitsync.ResolveRevision(ctx, e.dir, fmt.Sprint("HEAD~", back))
		if err != nil {
			return nil // there are no older commits, or no repository
		}
		version, err := e.tree.Read(ctx, commit, s.environment)
		if err != nil {
			continue
		}
		earlier := model.OrEmpty(version.Parse().Model)
		layer, _ := earlier.Layer(s.layer.ID)
		source, _ := earlier.DataSource(layer.DataSource)
		if source.Path == "" {
			continue
		}
		x, err := e.indexes.Open(ctx, dataset.SpecOf(source, withAllColumns(layer)))
		if err != nil {
			continue
		}
		if slices.ContainsFunc(x.Columns(), func(c model.Property) bool { return slices.Contains(columns, c.Name) }) {
			return x
		}
		x.Close()
	}
	return nil
}

// withAllColumns returns a layer that reads the same table as the given one, but does not select or require any
// columns.
func withAllColumns(layer model.Layer) *model.Layer {
	return &model.Layer{Table: layer.Table, GeometryColumn: layer.GeometryColumn, SRID: layer.SRID}
}

// lostTextWarnings warns about each removed column that has a description, alias or translation. `unlisted` names the
// columns that are in the data but not in the layer's column list. If `unlisted` is empty, the removed column cannot
// have been renamed, so there is no warning.
func lostTextWarnings(layer model.Layer, edit columnEdit, unlisted []string) (warnings []string) {
	for _, p := range layer.Properties {
		if edit.removed[p.Name] && len(unlisted) > 0 && hasTexts(layer, p) {
			warnings = append(warnings, fmt.Sprintf("the texts of %q are removed with it; if it was renamed, undo this update with Git, "+
				"and repeat it with --rename %s=NEW_NAME", p.Name, p.Name))
		}
	}
	return warnings
}

func hasTexts(layer model.Layer, p model.Property) bool {
	if p.Description != "" || p.Extra["alias"] != nil {
		return true
	}
	for _, t := range layer.Info.Translations {
		if t.Column(p.Name).Name != "" {
			return true
		}
	}
	return false
}

// unfollowedWarnings warns about references to a renamed column that the update does not rewrite: filters, check conditions and
// the service's translations.
func unfollowedWarnings(layer model.Layer, service datasetinfo.Info, renames map[string]string) (warnings []string) {
	conditions := cql.PropertyNames(layer.Filter)
	for _, check := range layer.Checks {
		conditions = append(conditions, cql.PropertyNames(check.Every)...)
	}
	for _, from := range slices.Sorted(maps.Keys(renames)) {
		if slices.Contains(conditions, from) {
			warnings = append(warnings, fmt.Sprintf("the filter or a check still names %q; change that to %q, or the layer is refused", from, renames[from]))
		}
		if slices.ContainsFunc(service.Translations, func(t datasetinfo.Translation) bool { return t.Column(from).Name != "" }) {
			warnings = append(warnings, fmt.Sprintf("the service translates %q for all its layers; add its texts there for %q", from, renames[from]))
		}
	}
	return warnings
}
