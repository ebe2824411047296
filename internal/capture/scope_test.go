package capture

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

// takenFor returns a retained capture that was read for a version.
func takenFor(t *testing.T, v version) *fsm.Capture {
	t.Helper()
	table := tableOf(t, v)
	return &fsm.Capture{Table: table.Name, Retained: true, Scope: table.Scope(Read{Header: headerFor(table)})}
}

// I27: a capture serves the version for which it was taken, and those that show less.
func TestCaptureServesVersionsThatShowNoMore(t *testing.T) {
	const open = `filter: "status = 'open'"`
	for name, test := range map[string]struct {
		taken, reads version
		want         Mismatch
	}{
		"the same version":      {version{columns: "name"}, version{columns: "name"}, NoMismatch},
		"fewer columns":         {version{columns: "name phone"}, version{columns: "name"}, NoMismatch},
		"a list instead of all": {version{}, version{columns: "name"}, NoMismatch},
		"a new filter":          {version{}, version{more: open}, NoMismatch},
		"made private":          {version{}, version{more: "access: private"}, NoMismatch},
		"another host":          {version{}, version{connection: "Host=standby;Database=gis"}, NoMismatch},

		"another table":    {version{}, version{table: "houses"}, OtherTable},
		"another database": {version{}, version{connection: "Host=db;Database=archive"}, OtherDatabase},

		"one more column":            {version{columns: "name"}, version{columns: "name phone"}, MissingColumns},
		"all columns instead":        {version{columns: "name"}, version{}, MissingColumns},
		"a filter on another column": {version{columns: "name"}, version{columns: "name", more: open}, MissingColumns},
		"another id column":          {version{}, version{more: "idColumn: name"}, MissingColumns},

		"the filter is removed":     {version{more: open}, version{}, ShowedLess},
		"the filter's column shows": {version{columns: "name", more: open}, version{columns: "name status", more: open}, ShowedLess},
		"made public":               {version{more: "access: private"}, version{}, ShowedLess},
	} {
		if got := tableOf(t, test.reads).Mismatch(takenFor(t, test.taken)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestCaptureWithoutFileOrScopeServesNothing(t *testing.T) {
	released := takenFor(t, version{})
	released.Retained = false
	garbled := takenFor(t, version{})
	garbled.Scope = []byte("{")
	for _, c := range []*fsm.Capture{nil, released, garbled} {
		if tableOf(t, version{}).ServedBy(c) {
			t.Errorf("%+v serves", c)
		}
	}
}

func TestTableHasMovedIfItsHostDiffers(t *testing.T) {
	c := takenFor(t, version{})
	for connection, want := range map[string]bool{"Host=db;Database=gis": false, "Host=standby;Database=gis": true} {
		if got := tableOf(t, version{connection: connection}).Moved(c); got != want {
			t.Errorf("%s: got %t, want %t", connection, got, want)
		}
	}
}
