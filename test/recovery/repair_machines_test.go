//go:build system && slow

package recovery

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const listIdentities = "honua cluster status -o json | jq -r '.clusterId, .servers[].incarnation'"

func TestMachinesAreReplacedAndReinstalledWithoutGit(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.run("honua cluster snapshot save backup.snap; mv config gone; ssh 10.0.0.3 systemctl kill honua")
	s.follow("systemd replace")
	s.awaitThreeVoters()

	s.run("ssh 10.0.0.3 systemctl start honua")
	s.await("cat hosts/10.0.0.3.log", "the cluster has replaced it")
	s.run(`honua cluster status -o json | jq -e '.servers[2] | .voter and (.raftAddress | startswith("10.0.0.4"))'`)
	s.awaitThreeVoters()

	s.run("for n in 1 2 3 4; do ssh 10.0.0.$n systemctl kill honua; rm -r hosts/10.0.0.$n; done")
	s.run("honua cluster add-node --dir prod node3=10.0.0.3; honua tls renew --dir prod")
	s.run("for n in 1 2 3; do scp bin/honua prod/node$n.tar.gz 10.0.0.$n:; done")
	for _, node := range []string{"node3", "node2", "node1"} {
		s.run(s.command("systemd reinstall", node))
	}
	s.awaitThreeVoters() // below --root, the installer does not wait for a leader
	s.restore()
	s.awaitFeature("cities", "Aosta", 1, 2, 3)
}

func TestNodesMoveToNewIPAddresses(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	before := s.run(listIdentities)
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl kill honua; ln -s 10.0.0.$n hosts/10.0.0.1$n; done")

	s.run("for n in 1 2 3; do honua cluster add-node --dir prod node$n=10.0.0.1$n; done")
	s.update(11, 12, 13)
	s.awaitThreeVoters()
	s.deploy("Bari", 11, 12, 13)
	s.run(listIdentities, before)
}

func TestNodesMoveToNewIPAddressesOneAtATime(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	before := s.run(listIdentities)
	machines := []int{1, 2, 3}
	for i, city := range []string{"Bari", "Como", "Enna"} {
		n := i + 1
		s.run(fmt.Sprintf("honua cluster ok-to-stop node%d --wait 1m", n))
		s.run(fmt.Sprintf("ssh 10.0.0.%d systemctl stop honua", n))
		others := slices.Concat(machines[:i], machines[n:])
		s.deploy(fmt.Sprint("Moving", n), others...)
		s.run(fmt.Sprintf("ln -s 10.0.0.%[1]d hosts/10.0.0.1%[1]d", n))
		s.run(fmt.Sprintf("honua cluster add-node --dir prod node%[1]d=10.0.0.1%[1]d", n))
		machines[i] += 10
		s.update(machines[i])
		s.awaitThreeVoters()
		s.deploy(city, machines...)
	}
	s.update(machines...)
	s.awaitThreeVoters()
	s.run(listIdentities, before)
}

func TestRestoreAfterLostLogsFollowsTheMovedRepository(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.run("mv your-org/{honua-config,maps}.git; cp -r config your-org/honua-config.git")
	s.run(s.command("systemd move", "sed"))
	s.run("honua settings apply prod/settings.json")
	s.update(1, 2, 3)
	s.deploy("Bari", 1, 2, 3)
	s.run("honua cluster snapshot save backup.snap")

	s.run("for n in 1 2 3; do ssh 10.0.0.$n 'systemctl kill honua; rm /var/honua/cluster/raft.db'; done")
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl start honua; done")
	s.await("honua status || true", "new-cluster")
	s.run("ssh 10.0.0.1 touch /var/honua/cluster/new-cluster")
	s.awaitThreeVoters()
	s.restore()
	s.deploy("Como", 1, 2, 3)
	s.await("honua status --exit-code")
}

func (s *site) restore() {
	s.t.Helper()
	for _, step := range []string{"environment pause", "snapshot restore", "environment resume"} {
		s.run(s.command("systemd reinstall", step))
	}
}
