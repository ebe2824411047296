//go:build system && slow

package recovery

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestLeakedCredentialsAreRefusedEverywhere(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.run("honua tls client --dir prod --name grace --role admin; mv prod/grace.* .")
	s.run("honua token create --identity bot --role admin -o json >token.json")
	expect := func(code int, machines ...int) {
		t.Helper()
		for _, n := range machines {
			s.exits(code, "honua token list --cert grace.pem --key grace.key"+s.at(n))
			s.exits(code, "env HONUA_CONTEXTS_FILE=/dev/null HONUA_TOKEN=$(jq -r .token token.json) honua token list --ca prod/ca.pem"+s.at(n))
		}
	}
	expect(0, 1, 2, 3)

	s.run("honua token revoke $(jq -r .id token.json)")
	manual := read(t, filepath.Join(pages.Root(t), "docs/operations/troubleshooting.md"))
	lockOut := regexp.MustCompile(`"Auth": \{.*\}`).FindString(manual)
	s.edit("prod/settings.json", ". + {"+strings.Replace(lockOut, "NAME", "grace", 1)+"}")
	s.update(1, 2, 3)
	s.run(s.rollingRestart())
	expect(4, 1, 2, 3)

	s.run("ssh 10.0.0.3 systemctl kill honua")
	s.follow("systemd replace")
	s.awaitFeature("cities", "Aosta", 4)
	expect(4, 4)
}

const gossipKeys = "honua cluster gossip-key list -o json | jq -r '[.nodes[].keys[]] | unique[]'"

func TestNewCALocksOutTheCompromisedMachine(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	leaked := s.run(gossipKeys)
	s.run("honua cluster transfer-leader node1; honua cluster remove node3 --yes")
	// Whoever has the machine can rejoin as long as its CA is trusted.
	s.run("ssh 10.0.0.3 systemctl restart honua")
	s.awaitThreeVoters()

	s.run("mv prod old")
	s.follow("systemd new-directory", "1 2 3", "1 2", " node3=10.0.0.3", "")
	s.run("cp old/settings.json prod")
	s.update(1, 2)
	distrust := strings.Replace(s.command("systemd new-ca", "ca.pem"), "1 2 3", "1 2", 1)
	s.run(distrust)
	s.await("honua cluster ok-to-stop node3 -o json", "already_silent")
	s.deploy("Bari", 1, 2)
	s.exits(1, `grep -rl "$(git -C config rev-parse HEAD)" hosts/10.0.0.3/var/honua/cluster`)

	s.run("honua cluster remove node3 --yes")
	s.follow("systemd new-ca", "1 2 3", "1 2")
	s.follow("systemd replace")
	s.awaitThreeVoters()
	if keys := s.run(gossipKeys); strings.Contains(keys, leaked) {
		t.Errorf("the leaked gossip key is among %s", keys)
	}
	for _, n := range []int{1, 2, 4} {
		s.run("honua token list" + s.at(n))
		s.run("! honua token list --timeout 3s --cert old/admin.pem --key old/admin.key" + s.at(n))
	}
}

func TestNodeThatMissedAGossipRotationRejoins(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	rotate := func() (next string) {
		old := s.run("honua cluster gossip-key list -o json | jq -r '.nodes[0].primary'")
		next = s.run(s.command("gossip", "install") + " -o json 2>/dev/null | jq -r .fingerprint")
		for _, command := range s.commands("gossip")[1:] {
			s.run(strings.NewReplacer("$NEW", next, "$OLD", old).Replace(command))
		}
		return next
	}
	leaked := rotate() // from now on the nodes have keyrings
	s.run("honua cluster transfer-leader node1; ssh 10.0.0.3 systemctl kill honua")
	s.exits(1, "honua cluster gossip-key use "+leaked, "honua cluster remove", "honua node install")
	s.run("honua cluster remove node3 --yes")
	next := rotate()
	s.update(1, 2, 3)
	s.awaitThreeVoters()
	s.deploy("Bari", 1, 2, 3)
	if keys := s.run(gossipKeys); keys != next {
		t.Errorf("the nodes have the keys %s, want only %s", keys, next)
	}
}
