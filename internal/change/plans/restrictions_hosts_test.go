package plans

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/modeltest"
)

// connected builds a model from layers with modeltest.FromText, and gives its nth data source the nth connection string.
func connected(layers string, connections ...string) *model.Model {
	m := modeltest.FromText(layers)
	for i, connection := range connections {
		m.DataSources[i].ConnectionString = connection
	}
	return m
}

// keptByRollback deploys two versions, rolls back to the first, and returns the layers that stay private.
func keptByRollback(dialect model.Dialect, target, active *model.Model) string {
	var e restrictedEnvironment
	e.deploy(target, dialect)
	e.deploy(active, dialect)
	replaced, added := RollbackRestrictionChanges(e.stored, e.active, target)
	e.stored = slices.DeleteFunc(e.stored, func(entry string) bool { return replaced[entry] })
	e.activate(target, dialect, added)
	return e.kept()
}

const sharedTable = "all@staff db:homes; open db:homes name where status = 'open'"

func TestRollbackAcrossHostsKeepsALayerPublic(t *testing.T) {
	for _, test := range []struct{ target, active, kept string }{
		{"Host=a;Database=gis", "Host=a:5432,b:5433;Database=gis;Target Session Attributes=any", ""},
		{"Server=a;Port=1;Password='x;y'", "Server=b;Port=2;Password='x;y'", ""},
		{"host=a dbname=gis", "host = a,b port=1,2 dbname=gis", ""},
		{"postgres://web:${P}@a/gis", "postgres://web:${P}@a:1,b:2/gis?target_session_attrs=any", ""},
		{"Host=a;Database=gis", "Host=b;Database=copy", "open"},
		{"Host=a;Username=owner", "Host=b;Username=web", "open"},
		{"Host=a;Search Path=raw", "Host=b", "open"},
		{"host=a dbname=gis", "host=b dbname=copy", "open"},
		{"host=a dbname=gis password=x;y", "host=b dbname=copy password=x;y", "open"},
		{"postgres://web@a/gis", "postgres://web@b/copy", "open"},
		{"postgres://owner@a/gis", "postgres://web@b/gis", "open"},
		{"${PRIMARY}", "${COPY}", "open"},
	} {
		for _, dialect := range []model.Dialect{model.Dialect(4), model.Dialect(5)} {
			if kept := keptByRollback(dialect, connected(sharedTable, test.target), connected(sharedTable, test.active)); kept != test.kept {
				t.Errorf("dialect %d, %q back to %q keeps %q private", dialect, test.active, test.target, kept)
			}
		}
	}
}

func TestRollbackAcrossHostsPublishesNothingElse(t *testing.T) {
	onB := connected(sharedTable, "Host=b")
	for name, test := range map[string]struct {
		target string
		active *model.Model
		kept   string
	}{
		"more rows":      {"open db:homes name", onB, "open"},
		"more columns":   {"open db:homes name,phone where status = 'open'", onB, "open"},
		"another schema": {"open db:raw.homes name where status = 'open'", onB, "open"},
		"another layer":  {sharedTable + "; phones db:homes phone", onB, "phones"},
		"private now":    {"open db:homes", connected("open@staff db:homes", "Host=b"), "open"},
		"the original is private, and a copy public": {
			"open db:homes", connected("all@staff db:homes; open other:homes", "Host=a", "Host=b"), "open",
		},
	} {
		if kept := keptByRollback(model.Dialect(5), connected(test.target, "Host=a"), test.active); kept != test.kept {
			t.Errorf("%s: %q is kept private, want %q", name, kept, test.kept)
		}
	}
}
