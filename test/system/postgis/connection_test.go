//go:build system

package postgis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestSecuritySettingsAreObeyedOrRefused(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "secure", homesSchema) // it uses SCRAM, without TLS
	url := d.server.URL(reader, password, d.name)
	psql := fmt.Sprintf("host=127.0.0.1 port=%d dbname=%s user=%s password=%s", d.server.Port, d.name, reader, password)
	for connection, want := range map[string]string{
		psql: "",
		url + "&keepalives=1&gssencmode=disable&load_balance_hosts=disable": "",
		d.connection() + ";Require Auth=ScramSHA256":                        "",
		d.connection() + ";Require Auth=!ScramSHA256":                       "Require Auth",
		d.connection() + ";Channel Binding=Require":                         "channel binding",
		url + "&channel_binding=require":                                    "channel binding",
		psql + " channel_binding=require":                                   "channel binding",
	} {
		if _, err := openSource(t, connection); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", connection, err, want)
		}
	}
	pooled := startPooler(t, d, "transaction", "") + ";Options=-c app.tenant=north"
	problems := serve(t, pooled).publish(homesLayer("a", "homes", listsName), homesLayer("b", "homes", listsName))
	if len(problems) != 1 || !strings.Contains(problems[0].Message, "pooler may drop") {
		t.Errorf("got %v, want one warning about the pooler", problems)
	}
}

func TestChoiceOfPrimaryAndStandby(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "choice",
		"CREATE VIEW server AS SELECT 1 AS id, pg_is_in_recovery() AS standby, NULL::geometry(Point, 4326) AS geom")
	primary := fmt.Sprint("127.0.0.1:", d.server.Port)
	standby := fmt.Sprint("127.0.0.1:", d.server.Standby(t).Port)
	const absent = "/nonexistent"
	for _, test := range []struct{ hosts, wanted, want string }{
		{standby + "," + primary, "PreferPrimary", `"standby":false`},
		{standby + "," + absent, "PreferPrimary", `"standby":true`},
		{standby + "," + absent, "Primary", "a standby but no primary"},
		{primary, "Standby", "the primary but no standby"},
	} {
		var features []string
		source, err := openSource(t, d.connection()+";SSL Mode=Prefer;Host="+test.hosts+";Target Session Attributes="+test.wanted)
		if err == nil {
			features, _ = ask(t, source, layerOfPoints("server", 4326), geo.Query{})
		}
		if got := fmt.Sprint(features, err); !strings.Contains(got, test.want) {
			t.Errorf("%s of %s: %s, want %s", test.wanted, test.hosts, got, test.want)
		}
	}
}
