package model_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
)

// The digests are those of Go 1.27.5, which built 0.13, and of Go 1.26.8, which built 0.12.
func TestRestrictionOfEitherReleaseExceptsItsPublicExtract(t *testing.T) {
	const extract = "homes h=1 name where currency = '\u20c1'; "
	m := modeltest.FromText(extract + "all@staff h=1")
	wider := modeltest.FromText("homes h=1 name; all@staff h=1")
	for tables, digest := range map[pinned.Tables]string{
		pinned.Current:   "2700f997d84c3f1d2641dc5e",
		pinned.Unicode15: "afe5fcd8db833211e91c02fa",
	} {
		stored := m.RestrictionsWith(tables, dialects.RowRestrictions)
		if !strings.Contains(stored[0], `"rows":["`+digest+`"]`) {
			t.Errorf("%q lacks %s", stored, digest)
		}
		if kept := m.KeptPrivate(stored); len(kept) > 0 {
			t.Errorf("%s keeps the extract private: %v", digest, kept)
		}
		if kept := wider.KeptPrivate(stored); kept["homes"] != "staff" {
			t.Errorf("%s publishes more than the extract: %v", digest, kept)
		}
	}
}

// Go 1.26 leaves the capital U+A7CB as it is, and Go 1.27 lowercases it to U+0264.
func TestRestrictionOfEitherReleaseKeepsItsTablePrivate(t *testing.T) {
	withLayer := func(id, connection string, private bool) *model.Model {
		layer := model.Layer{ID: id, Service: "staff", DataSource: "db", Table: "T\uA7CB", Private: private}
		return &model.Model{
			DataSources: []model.DataSource{{ID: "db", Type: model.TypePostgreSQL, ConnectionString: connection}},
			Services:    []model.Service{{ID: "staff", Layers: []model.Layer{layer}}},
		}
	}
	for _, test := range []struct {
		tables  pinned.Tables
		dialect model.Dialect
		name    string
	}{
		{pinned.Current, dialects.RowRestrictions, "\"names\":[\"t\u0264\"]"},
		{pinned.Unicode15, dialects.RowRestrictions, "\"names\":[\"t\uA7CB\"]"},
		{pinned.Current, dialects.PrivateLayers, "table t%C9%A4"},
		{pinned.Unicode15, dialects.PrivateLayers, "table t%EA%9F%8B"},
	} {
		stored := withLayer("secret", "Host=a", true).RestrictionsWith(test.tables, test.dialect)
		if !slices.ContainsFunc(stored, func(entry string) bool { return strings.Contains(entry, test.name) }) {
			t.Errorf("%+q lacks %+q", stored, test.name)
		}
		if kept := withLayer("renamed", "Host=b", false).KeptPrivate(stored); kept["renamed"] != "staff" {
			t.Errorf("%+q publishes the table under another connection", stored)
		}
	}
}
