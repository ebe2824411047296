package postgis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestRedactedFindingsQuoteNoRow(t *testing.T) {
	groups := []sample{
		{Kind: "ST_Point", SRID: 4326, Finite: true, Count: 2, ID: "4711", X: 4711, Y: 4711},
		{Kind: "ST_Point", SRID: 25832, Finite: true, Count: 1, ID: "4711"},
	}
	findings := new(table).checkGroups(&column{name: "geom"}, &model.Layer{SRID: 4326, GeometryType: "Point"}, groups)
	if len(findings) != 2 {
		t.Fatal(findings)
	}
	for _, f := range findings {
		if !strings.Contains(f.Message, "4711") || strings.Contains(fmt.Sprint(geo.Redact(f)), "4711") {
			t.Errorf("%+v", f)
		}
	}
}

func TestErrorsAboutValuesAreNotQuoted(t *testing.T) {
	for code, quoted := range map[string]bool{"22P02": false, "XX000": false, "P0001": false, "42501": true} {
		err := refused{&pgconn.PgError{Code: code, Message: "4711"}}
		if strings.Contains(err.Error(), "4711") != quoted || !strings.Contains(err.Error(), code) {
			t.Error(err)
		}
	}
}
