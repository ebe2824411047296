//go:build system && slow

package recovery

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestReplacingAllDisksGatedOnOKToStopKeepsTheQuorum(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.exits(1, "honua cluster ok-to-stop node9 --wait 1h", `no node "node9"`)
	for n := 1; n <= 3; n++ {
		s.run(fmt.Sprintf("honua cluster ok-to-stop node%d --wait 2m", n))
		for _, command := range s.commands("repair") {
			s.run(fmt.Sprintf("ssh 10.0.0.%d %s", n, command))
			if strings.Contains(command, "stop") {
				s.exits(2, fmt.Sprintf("honua cluster ok-to-stop node%d", n%3+1))
				s.run(needsQuorum)
			}
		}
	}
	s.awaitThreeVoters()
	s.awaitFeature("cities", "Aosta", 1, 2, 3)

	s.run("for n in 1 2; do ssh 10.0.0.$n systemctl kill honua; done")
	s.await("honua cluster ok-to-stop node1 -o json", "already_silent")
	s.exits(2, "honua cluster ok-to-stop node3 -o json", "no_leader")
}

func TestAnsiblePlayStopsWhenANodeCannotRejoin(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	// All hosts are this machine, so a restart of the node stands in for the reboot.
	gate, _, found := strings.Cut(pages.One(t, "yaml ansible").Text, "ansible.builtin.reboot:")
	if !found {
		t.Fatal("the play reboots nothing")
	}
	write(t, filepath.Join(s.shell.Dir, "manual.yml"), pages.One(t, "yaml ansible").Text, 0o600)
	write(t, filepath.Join(s.shell.Dir, "play.yml"), gate+`ansible.builtin.shell: |
        set -e
        ssh 127.0.1.{{ inventory_hostname[-1] }} 'systemctl stop honua; `+needsQuorum+`; systemctl start honua'
        echo {{ inventory_hostname }} >>restarted
`, 0o600)
	const ansible = "env LC_ALL=C.UTF-8 ansible-playbook -i inventory -c local -e ansible_python_interpreter=/usr/bin/python3 "
	s.run(`printf '[honua]\nnode[1:3]\n' >inventory; ` + ansible + "--syntax-check manual.yml")
	s.run(ansible+"play.yml; cat restarted; rm restarted", "node1\nnode2\nnode3")

	// After its next restart, node1 runs with the certificates of another CA.
	s.run(`honua tls ca --dir other; honua tls server --dir other --name node
printf "Cluster__Tls__%sFile=$PWD/other/%s\n" Ca ca.pem Cert node.pem Key node.key >hosts/10.0.0.1/etc/honua/honua.env`)
	s.awaitThreeVoters()
	s.exits(2, "sed -i s/10m/8s/ play.yml; "+ansible+"play.yml", "node2 is needed for the quorum: node1")
	if restarted := s.run("cat restarted"); restarted != "node1" {
		t.Errorf("the play restarted %q", restarted)
	}
	s.exits(3, s.rollingRestart()+" --within 8s", "aborted at node1", "To go back")
	s.run(needsQuorum)
}

func TestNewDatabasePasswordIsRolledOutAndAWrongOneIsNot(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	database := postgres.ForTest(t)
	sql := func(statements string) {
		t.Helper()
		if err := database.Run(t.Context(), "postgres", statements); err != nil {
			t.Fatal(err)
		}
	}
	configure := func(password string) {
		s.run("echo 'DB_CONNECTION_STRING=" + database.URL("gis", password, "postgres") + "' | tee hosts/*/etc/honua/honua.env")
	}
	sql(`CREATE EXTENSION IF NOT EXISTS postgis; CREATE USER gis PASSWORD 'first';
		CREATE TABLE wells (id int PRIMARY KEY, name text, geom geometry(Point, 4326)); GRANT SELECT ON wells TO gis;
		INSERT INTO wells VALUES (1, 'Deep Well', ST_Point(7, 45, 4326))`)
	configure("first")
	s.run(s.rollingRestart())
	s.edit("config/environments/development/datasources.json",
		`.datasources += [{id: "gis", type: "PostgreSQL", connectionString: "${DB_CONNECTION_STRING}"}]`)
	s.edit("config/environments/development/metadata.json", `.services[0].layers += [{id: "wells", title: "Wells",
		datasource: "gis", table: "wells", geometryColumn: "geom", geometryType: "Point", srid: 4326}]`)
	s.deploy("Bari", 1, 2, 3)

	configure("mistyped")
	out := s.exits(3, s.rollingRestart()+" --within 15s", "no longer serves wells", "To go back")
	if strings.Contains(out, "was restarted") {
		t.Errorf("it went on after the first node:\n%s", out)
	}

	sql(`ALTER USER gis PASSWORD 'second'`)
	sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'gis'`)
	s.await("honua status", "Degraded")
	configure("second")
	s.run(s.rollingRestart())
	s.awaitFeature("wells", "Deep Well", 1, 2, 3)
}

func TestFailedUpgradeIsUndone(t *testing.T) {
	t.Parallel()
	old := released.Binary(t, released.Newest)
	s := newSite(t, old)
	// The new binary runs on the first machine that gets it, and on no other.
	s.run("ln -s " + old + " honua.previous; rm bin/honua")
	faulty := fmt.Sprintf("#!/bin/sh\nmkdir %s/upgraded && exec %s \"$@\"\n", s.shell.Dir, harness.Binary(t))
	write(t, filepath.Join(s.shell.Dir, "bin/honua"), faulty, 0o755)

	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	stopLoad := func() {
		cancel()
		wait.Done(t, load.Wait)
	}
	defer stopLoad()
	repeat := func(command func(int) string) {
		load.Go(func() {
			for i := 0; harness.Pause(ctx, 300*time.Millisecond); i++ {
				if _, err := s.try(0, command(i)); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	repeat(func(i int) string { return renameCity(fmt.Sprint("City", i)) + "; honua environment sync development" })
	repeat(func(int) string { // like a proxy, this tries the next node
		return "for n in 1 2 3; do curl -fsS http://10.0.0.$n:5000/ogc/collections/cities/items/1 && exit; done"
	})

	out := s.exits(3, s.command("rolling", "--binary")+" --within 25s", "it does not respond", "To go back")
	if strings.Count(out, "was restarted") != 1 {
		t.Errorf("it did not stop at the second node:\n%s", out)
	}
	s.follow("undo-upgrade")
	stopLoad()

	s.deploy("Bari", 1, 2, 3)
	s.await("honua status --exit-code")
	s.run(`honua cluster status -o json | jq -e '[.format, .servers[].format] | unique | length == 1'`)
	const distinct = ` | length > 3 and length == (unique | length)'`
	s.run(`honua deployment list --limit 0 -o json | jq -e '[.deployments[].commit]` + distinct)
	for n := 1; n <= 3; n++ { // I2
		s.run(fmt.Sprintf(`jq -se 'map(select(.phase == "Active").digest)%s hosts/10.0.0.%d/var/honua/cluster/journal.jsonl`, distinct, n))
	}
}
