package reviewpage

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func TestPageMapsOnlyLayersThatArePublicBeforeAndAfter(t *testing.T) {
	for name, test := range map[string]struct {
		edit func(*catalog.DataPair)
		// want is a part of the reason, or empty for a layer with a map.
		want string
	}{
		"public":         {func(*catalog.DataPair) {}, ""},
		"new and public": {func(p *catalog.DataPair) { p.Before = nil }, ""},
		"removed":        {func(p *catalog.DataPair) { p.After = nil }, ""},
		"made private":   {func(p *catalog.DataPair) { p.After.Private = true }, "it is private"},
		"made public":    {func(p *catalog.DataPair) { p.Before.Private = true }, "it is private"},
		"new and private": {func(p *catalog.DataPair) {
			p.Before = nil
			p.After.Private = true
		}, "it is private"},
		"was a table":        {func(p *catalog.DataPair) { p.Old.SHA256 = "" }, "not in the repository"},
		"becomes a table":    {func(p *catalog.DataPair) { p.New.SHA256 = "" }, "not in the repository"},
		"hidden by another":  {func(p *catalog.DataPair) { p.After.ID = "Secret" }, "another layer hides"},
		"another coordinate": {func(p *catalog.DataPair) { p.NewSource.Options.X = "home_lon" }, "other columns"},
	} {
		pair := catalog.DataPair{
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
