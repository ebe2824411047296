//go:build system && slow

package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// followOn runs the manual's commands on a machine, and confirms their prompts.
func (s *site) followOn(machine int, mark string, pairs ...string) {
	s.t.Helper()
	for _, command := range s.commands(mark) {
		s.run(fmt.Sprintf("ssh 10.0.0.%d %s <<<yes", machine, strings.NewReplacer(pairs...).Replace(command)))
	}
}

func TestLostMajorityIsRecoveredAndItsSplitBrainEnded(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.run("for n in 2 3; do ssh 10.0.0.$n systemctl kill honua; done")
	s.followOn(1, "systemd recover")
	s.deploy("Bari", 1)

	s.run("ssh 10.0.0.1 systemctl stop honua; for n in 2 3; do ssh 10.0.0.$n systemctl start honua; done")
	s.await("honua environment pause development --reason abandoned")
	s.run("ssh 10.0.0.1 systemctl start honua")
	const rejoin = "systemctl stop honua; honua cluster rejoin --config /etc/honua/appsettings.Production.json"
	s.run("for n in 2 3; do ssh 10.0.0.$n '" + rejoin + "' <<<yes; done")
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl restart honua; done")
	s.awaitThreeVoters()
	s.deploy("Como", 1, 2, 3) // the abandoned cluster's pause is gone
}

func TestRevertedDiskIsRepaired(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.run("ssh 10.0.0.3 'systemctl stop honua; cp -a /var/honua/cluster image; systemctl start honua'")
	s.deploy("Bari", 1, 2, 3)
	s.run("ssh 10.0.0.3 'systemctl stop honua; rm -r /var/honua/cluster; mv image /var/honua/cluster; systemctl start honua'")
	s.await("cat hosts/10.0.0.3.log", "this data directory is an older copy")
	s.followOn(3, "repair")
	s.awaitThreeVoters()
	s.awaitFeature("cities", "Bari", 3)
}

func TestInstalledNodesSkipAnEntryThatHaltsThem(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	s.await("honua deployment list -o json | jq -e 'all(.deployments[]; .state != \"Applying\")'")
	s.await("honua cluster status -o json | jq -e '[.servers[].appliedIndex] | unique | length == 1'")
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl kill honua & done; wait")
	for n := 1; n <= 3; n++ {
		poison(t, &harness.Node{Dir: fmt.Sprintf("%s/hosts/127.0.1.%d/var/honua", s.shell.Dir, n)})
	}
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl start honua; done")
	s.await("cat hosts/*.log", "(the entry is ")
	entry := halting.FindStringSubmatch(s.run("cat hosts/*.log"))[1]

	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl kill honua; done")
	for n := 1; n <= 3; n++ {
		s.followOn(n, "skip", "$ENTRY", entry)
	}
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl start honua; done")
	s.deploy("Bari", 1, 2, 3)
}

func TestCopyOfALostDataFileMakesARollbackPossible(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	hash := s.run("cp config/environments/common/data/cities.geojson copy; sha256sum copy | cut -c-64")
	s.deploy("Bari", 1, 2, 3)
	s.run("for n in 1 2 3; do ssh 10.0.0.$n 'systemctl stop honua; rm /var/honua/cluster/data/" + hash + "'; done")
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl start honua; done")
	s.await("honua status -o json", "rollback_target_lost")

	s.run("cp copy hosts/10.0.0.2/var/honua/cluster/data/" + hash)
	s.await("honua status --exit-code")
	s.run("honua deployment rollback -e development --reason repaired")
	s.awaitFeature("cities", "Aosta", 1, 2, 3)
}
