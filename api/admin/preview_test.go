package admin

import (
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withheld has the data sources that previews leave out, with their addresses.
type withheld map[string]string

func (w withheld) Withheld(_, source string) (place string, ok bool, err error) {
	place, ok = w[source]
	return place, ok, nil
}

func TestOpenDataSource(t *testing.T) {
	a := serve(t, func(c *Config) { c.Previews = withheld{"db": "db.example.org:5432"} })
	id := a.node.Create("production", "roads")
	open := func(actor, source string) error {
		_, err := a.deployments.OpenDataSource(t.Context(), &pb.OpenDataSourceRequest{Id: id, DataSource: source, Actor: actor})
		return err
	}
	wantCode(t, open("ada", "db"), codes.PermissionDenied, "CONTRIBUTOR")
	wantCode(t, open("grace", "files"), codes.NotFound, "UNKNOWN_DATA_SOURCE")
	for range 2 { // a second call changes nothing and succeeds
		if err := open("grace", "db"); err != nil {
			t.Fatal(err)
		}
	}
	if opened := a.node.Store().State().OpenedSources(id); len(opened) != 1 || opened[0] != "db" {
		t.Errorf("open are %q", opened)
	}
	records := 0
	for r := range a.node.Store().State().Audit(0) {
		if r.Action == fsm.OpenSource {
			records++
			if r.Actor != "grace" || r.Reason != "it connects to db.example.org:5432" {
				t.Errorf("on record is %+v", r)
			}
		}
	}
	if records != 1 {
		t.Errorf("%d records", records)
	}
}

func TestNoPreviewsNoDataSources(t *testing.T) {
	a := serve(t)
	_, err := a.deployments.OpenDataSource(t.Context(), &pb.OpenDataSourceRequest{Id: a.node.Create("production", "roads"), DataSource: "db"})
	wantCode(t, err, codes.FailedPrecondition, "NO_PREVIEW")
}
