//go:build system

package postgis

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// I40: a migration publishes nothing, and a column that disappears fails nothing.
func TestLayerWithoutPropertiesKeepsItsFirstColumns(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "columns", homesSchema)
	s := serve(t, d.connection())
	s.publish(homesLayer("homes", "homes"))
	d.run("ALTER TABLE homes ADD email text DEFAULT 'person@example.org', DROP status")
	check := func(step string, want bool) {
		t.Helper()
		s.registry.Probe(t.Context(), "production")
		for _, path := range []string{"/items", "/items/1", "/items?f=csv", "/queryables", "/schema"} {
			body := string(s.get("/ogc/collections/homes"+path, http.StatusOK))
			if strings.Contains(body, "email") != want || !strings.Contains(body, "name") {
				t.Errorf("%s: %s: %.300s", step, path, body)
			}
		}
	}
	check("after the migration", false)
	s.publish(homesLayer("homes", "public.homes", `"filter": "email IS NOT NULL"`))
	check("after another commit", false)

	s = serve(t, d.connection())
	recorded := registry.FixedShape{Columns: map[string][]string{"public.homes": {"id", "name", "status"}}}
	s.registry.SetFixedShapes(map[string]map[string]registry.FixedShape{"production": {"homes": recorded}})
	s.publish(homesLayer("homes", "homes"))
	check("on a new node", false)
	s.publish(homesLayer("homes", "homes", `"properties": [{"name": "name", "type": "string"}, {"name": "email", "type": "string"}]`))
	check("once it is listed", true)
}

// I40: only a surrogate key may be missing from properties. Nothing stops a rollback.
func TestOmittedKeyIsRefusedUnlessItIsASurrogate(t *testing.T) {
	t.Parallel()
	keys := map[string]bool{
		"id serial": false, "number serial": false, "number bigint GENERATED ALWAYS AS IDENTITY": false,
		"token uuid DEFAULT gen_random_uuid()": false, "parcel_id integer": true,
		"tax_number bigint": true, "tax_number bigint DEFAULT 0": true, "keeper text": true, "id text": true,
	}
	d := newDatabase(t, postgres.ForTest(t), "surrogates", homesSchema)
	s := serve(t, d.connection())
	count := 0
	for key, want := range keys {
		count++
		table := fmt.Sprintf("keyed%d", count)
		d.run(fmt.Sprintf("CREATE TABLE %s (%s PRIMARY KEY, name text, geom geometry(Point, 25832))", table, key))
		m := parseLayers(t, d.connection(), homesLayer("homes", table, listsName))
		if refused := refuses(t, s, registry.BuildInput{Model: m}, "as feature ids"); refused != want {
			t.Errorf("%s: refused is %t", key, refused)
		}
		if refuses(t, s, registry.BuildInput{Model: m, RollbackFrom: m}, "") {
			t.Errorf("%s: a rollback is refused", key)
		}
	}
}

// I40: a security setting is obeyed or refused.
func TestUnsupportedProtectionFailsADeploymentButNoRollback(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "protections", homesSchema)
	s := serve(t, d.connection())
	for _, setting := range []string{"gssencmode=require", "sslcrl=/etc/crl.pem"} {
		m := parseLayers(t, d.connection()+";"+setting, homesLayer("homes", "homes", listsName))
		if !refuses(t, s, registry.BuildInput{Model: m}, "a protection that Honua does not have") {
			t.Errorf("%s is ignored", setting)
		}
		if refuses(t, s, registry.BuildInput{Model: m, RollbackFrom: m}, "") {
			t.Errorf("%s stops a rollback", setting)
		}
	}
}

// refuses reports whether staging refuses a version with a message that contains a text.
func refuses(t *testing.T, s *serving, in registry.BuildInput, text string) bool {
	in.Environment = "production"
	in.Checks = registry.Strict
	built, problems := s.registry.Build(t.Context(), in)
	if built != nil {
		built.Release()
	}
	return built == nil && strings.Contains(fmt.Sprint(problems), text)
}
