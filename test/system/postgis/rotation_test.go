//go:build system

package postgis

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const oneCity = `CREATE TABLE public.cities (id int PRIMARY KEY, name text, geom geometry(Point, 4326));
INSERT INTO public.cities VALUES (1, 'Aosta', 'SRID=4326;POINT(7 45)');`

// expect checks that a resource of the layer has a text.
func (s *serving) expect(path, text string) {
	s.t.Helper()
	answer, err := http.Get(s.server.URL + "/ogc/collections/cities" + path)
	if err != nil {
		s.t.Fatal(err)
	}
	defer answer.Body.Close()
	if body, err := io.ReadAll(answer.Body); err != nil || !strings.Contains(string(body), text) {
		s.t.Errorf("%s lacks %s: %s %q %v", path, text, answer.Status, body, err)
	}
}

func TestPasswordRotates(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "rotation", oneCity)
	dir := t.TempDir()
	write := func(name, secret string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(secret+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const disconnect = "SELECT pg_terminate_backend(pid, 10000) FROM pg_stat_activity WHERE usename = '" + reader + "'"
	d.run("ALTER ROLE " + reader + " PASSWORD 'first'")
	s := serve(t, "")
	for _, file := range []string{"earlier", "current"} { // equal at first, but only one of them rotates
		write(file, "first")
		s.template = d.server.URL(reader, "PLACEHOLDER", d.name)
		s.template = strings.Replace(s.template, "PLACEHOLDER", "${file:"+filepath.Join(dir, file)+"}", 1)
		s.deploy(file, "Cities", "name")
	}
	if err := os.Remove(filepath.Join(dir, "current")); err != nil {
		t.Fatal(err)
	}
	d.run(disconnect)
	s.expect("/items", "Aosta")
	for _, secret := range []string{"second", "Kq7;v@T/2#(x%W9]"} {
		write("current", secret)
		d.run("ALTER ROLE " + reader + " PASSWORD '" + secret + "'")
		d.run(disconnect)
		s.expect("/items", "Aosta")
	}
}
