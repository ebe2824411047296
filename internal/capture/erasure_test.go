package capture

import (
	"cmp"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I30: an erasure of the table homes must also cover captures that were taken with another database role, from another host, or
// with the table's name spelled differently.
func TestRelationIsTheSameForOtherRolesAndSpellings(t *testing.T) {
	const usual = "Host=db;Database=gis;Username=web"
	for name, test := range map[string]struct {
		// `table` and `connection` describe the captured table. The erased table is always "homes", and `erased` is the
		// connection string of its data source.
		table, connection, erased string
		want                      bool
	}{
		"the same names":                 {want: true},
		"a quoted name":                  {table: `"homes"`, want: true},
		"the default schema":             {table: "public.homes", want: true},
		"a quoted default schema":        {table: `"public"."homes"`, want: true},
		"another host":                   {connection: "Host=standby;Database=gis;Username=web", want: true},
		"another role":                   {connection: "Host=db;Database=gis;Username=staff", want: true},
		"another role and host":          {connection: "Host=standby;Database=gis;Username=staff", want: true},
		"the schema of a search path":    {table: "city.homes", erased: usual + ";Search Path=city,public", want: true},
		"a URL":                          {connection: "postgres://web@db/gis", want: true},
		"another role of a service":      {connection: "service=gis user=web", erased: "service=gis user=staff", want: true},
		"the same unreadable connection": {connection: "${GIS}", erased: "${GIS}", want: true},

		"another table":       {table: "houses"},
		"another search path": {connection: usual + ";Search Path=city"},
		"another schema":      {table: "archive.homes"},
		"another database":    {connection: "Host=db;Database=archive;Username=web"},
		"another service":     {connection: "service=gis user=web", erased: "service=archive user=web"},
		// An unparsable connection string and an empty URL both lack a host and a database, but must not count as equal.
		"its connection is unreadable": {connection: "${GIS}", erased: "postgres://"},
		"the erased one is unreadable": {connection: "postgres://", erased: "${GIS}"},
	} {
		own := relationOf(&model.DataSource{ConnectionString: cmp.Or(test.connection, usual)}, cmp.Or(test.table, "homes"))
		erased := relationOf(&model.DataSource{ConnectionString: cmp.Or(test.erased, usual)}, "homes")
		if got := own == erased; got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

// erase erases the captures of the table "homes". Like the admin API, it derives the table's identifier from the
// configuration.
func (l *lab) erase() {
	l.t.Helper()
	origin := originOf(tableOf(l.t, version{}).Source, "homes")
	l.Call(&pb.Payload{Command: &pb.Payload_EraseCaptures{EraseCaptures: &pb.EraseCapturesCommand{
		Environment: environment, Layer: "homes", Origins: []string{origin}, Reason: "a request",
	}}})
}

// I30: the test deploys two versions, and the second keeps serving the capture that was taken for the first. A rollback
// or a restore to the first version normally reuses that capture. After an erasure, the capture may be reused only if
// readers would see no more rows or columns than they do in the second version.
func TestErasedCaptureIsChosenOnlyIfNoAudienceGains(t *testing.T) {
	for name, test := range map[string]struct {
		active     version
		wantChosen bool
	}{
		"the same audience": {version{more: "description: Homes"}, true},
		"more rows":         {version{more: `filter: "status = 'open'"`}, false},
		"more columns":      {version{columns: "name"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			first := l.deploy(version{})
			saved := l.state()
			l.deploy(test.active)
			served := l.published()
			l.wantChosen(l.forRollback(first), served)
			l.wantChosen(l.forRestore(saved), served)

			l.erase()
			if !test.wantChosen {
				served = ""
			}
			l.wantChosen(l.forRollback(first), served)
			l.wantChosen(l.forRestore(saved), served)
		})
	}
}

// I30: the version in the backup filters by the column "status". The capture of the active version lacks that column, so
// only the capture in the backup fits the restored version. Once that capture has been erased, the restore must choose no
// capture.
func TestRestoreSkipsACaptureThatWasErasedSince(t *testing.T) {
	l := newLab(t)
	l.deploy(version{columns: "name", more: `filter: "status = 'open'"`})
	saved := l.state()
	inBackup := l.published()
	l.deploy(version{columns: "name"})
	l.wantChosen(l.forRestore(saved), inBackup)

	l.erase()
	l.wantChosen(l.forRestore(saved), "")
}

// I30: a restore must skip a capture that was erased before the backup was taken, even on a new cluster whose own state
// has no erasure.
func TestRestoreSkipsACaptureThatTheBackupHasErased(t *testing.T) {
	old := newLab(t)
	old.deploy(version{})
	l := newLab(t)
	l.wantChosen(l.forRestore(old.state()), old.published())

	old.erase()
	l.wantChosen(l.forRestore(old.state()), "")
}

// I30: if the active version's layers are unknown, there is no way to tell whether reusing an erased capture would show
// readers more than they see now. The capture must then not be reused.
func TestErasedCaptureIsNotChosenIfItsAudienceIsUnknown(t *testing.T) {
	l := newLab(t)
	l.deploy(version{})
	l.erase()
	choice := newChoice(environment, l.state())
	served := []*fsm.Capture{l.state().Capture(l.published())}
	if left := choice.withoutErased(tableOf(t, version{}), served); len(left) > 0 {
		t.Errorf("capture %s is still a candidate", left[0].ID)
	}
}
