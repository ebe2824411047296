package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
)

// A dead node, a stopped database, a stopped Git server and a broken file are four lines, however much they affect.
func TestAttentionHasOneLineForEachCause(t *testing.T) {
	o := overview{Cluster: view.ClusterStatus{LeaderID: "n1", HasQuorum: true, Servers: []view.Server{
		{ID: "n1", Warnings: []string{"the authority expires"}}, {ID: "n2", Warnings: []string{"the authority expires"}},
		{ID: "n3", Notices: []string{"did not answer n1: start it"}}, {ID: "n4"},
	}}}
	const refused = "data source unavailable: Database connection failure: db:5432: refused"
	for i := range 12 {
		name := fmt.Sprint("e", i)
		message := fmt.Sprintf(`layer roads: data source "db": %s; layer of%d: data source "gis": %[1]s; and %[2]d more`, refused, i)
		o.Environments = append(o.Environments, view.Environment{
			Name: name, Health: "Degraded", HealthMessage: "node n1: " + message, PollError: "no answer",
			CurrentDeployment: &view.Deployment{ID: name + "-1", State: "Failed", ErrorMessage: "environments/" + name + "/metadata.json: wells.geojson ends too early"},
		})
		for node, notice := range map[int]string{0: name + ": " + message, 1: name + ": " + message, 3: "serves nothing of " + name + " yet"} {
			o.Cluster.Servers[node].Notices = append(o.Cluster.Servers[node].Notices, notice)
		}
	}
	o.Cluster.Servers[1].Notices[1] = "e1: layer roads: " + refused + "; data: a.gpkg differs from the file on n1, n4"
	want := []string{
		`^n3: did not answer`, `^n4: does not serve .* 7 more environments.*drift e0`, `^n1, n2: the authority`,
		`7 more environments: Degraded on n1, n2, in roads, .*db:5432: refused; start the database`,
		`^e1: Degraded on n2: a.gpkg differs .*put the same file`, `cannot be read: no answer.*config check`, `ends too early.*deployment show`,
	}
	got := attention(o)
	if !slices.EqualFunc(got, want, func(line, pattern string) bool { return regexp.MustCompile(pattern).MatchString(line) }) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
