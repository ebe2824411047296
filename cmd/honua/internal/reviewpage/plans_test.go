package reviewpage

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

func TestPageMapsOnlyLayersThatArePublicBeforeAndAfter(t *testing.T) {
	for name, test := range map[string]struct {
		edit func(*plans.DataPair)
		// want is a part of the reason, or empty for a layer with a map.
		want string
	}{
		"public":         {func(*plans.DataPair) {}, ""},
		"new and public": {func(p *plans.DataPair) { p.Before = nil }, ""},
		"removed":        {func(p *plans.DataPair) { p.After = nil }, ""},
		"made private":   {func(p *plans.DataPair) { p.After.Private = true }, "it is private"},
		"made public":    {func(p *plans.DataPair) { p.Before.Private = true }, "it is private"},
		"new and private": {func(p *plans.DataPair) {
			p.Before = nil
			p.After.Private = true
		}, "it is private"},
		"was a table":        {func(p *plans.DataPair) { p.Old.SHA256 = "" }, "not in the repository"},
		"becomes a table":    {func(p *plans.DataPair) { p.New.SHA256 = "" }, "not in the repository"},
		"hidden by another":  {func(p *plans.DataPair) { p.After.ID = "Secret" }, "another layer hides"},
		"another coordinate": {func(p *plans.DataPair) { p.NewSource.Options.X = "home_lon" }, "other columns"},
	} {
		pair := plans.DataPair{
			Before: &model.Layer{ID: "wells"}, After: &model.Layer{ID: "wells"},
			Old: model.DataFile{SHA256: "old"}, New: model.DataFile{SHA256: "new"},
			OldSource: &model.DataSource{Type: fileformat.CSV}, NewSource: &model.DataSource{Type: fileformat.CSV},
		}
		test.edit(&pair)
		got := whyUnmapped(pair, map[string]bool{"secret": true})
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
