//go:build system && slow

package recovery

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const installedSettings = "/etc/honua/appsettings.Production.json"

func TestClonedMachineBecomesANodeOfItsOwn(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	const original = `honua cluster status -o json | jq -r '.servers[2] | .incarnation, .raftAddress'`
	before := s.run(original)
	s.run("ssh 10.0.0.3 systemctl stop honua; cp -a hosts/10.0.0.{3,4}; ssh 10.0.0.3 systemctl start honua")
	s.deploy("Bari", 1, 2, 3)
	// A real clone has its own disk and interfaces, but still advertises the original's host.
	s.run(`sed -i -E '/hosts\/|Address"/s/10.0.0.3/10.0.0.4/' hosts/10.0.0.4` + installedSettings)
	s.run("ssh 10.0.0.4 systemctl start honua")
	s.await("grep -E 'this data directory is (a|an older) copy' hosts/10.0.0.4.log")

	s.run("ssh 10.0.0.4 'systemctl stop honua; mv /etc/honua etc.cloned; mv /var/honua var.cloned'")
	s.follow("systemd replace", "node3", "node4")
	s.await("honua cluster status -o json | jq -e '[.servers[] | select(.voter)] | length == 4'")
	s.deploy("Como", 1, 2, 3, 4)
	s.run(original, before)
}

func TestNodesRejoinOnceTheirFullDisksHaveSpace(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	disks := []*faults.Disk{s.moveToSmallDisk(2), s.moveToSmallDisk(3)}
	s.run("for n in 2 3; do head -c 48M /dev/zero >hosts/10.0.0.$n/var/honua/backups/old.snap; done")
	for _, disk := range disks {
		if err := disk.Fill(); err != nil {
			t.Fatal(err)
		}
	}
	// The Raft log accepts entries until it has used up its free pages.
	s.await("for i in {1..50}; do " + needsQuorum + " --timeout 5s || exit 0; done; exit 1")
	for _, n := range []int{2, 3} {
		s.await(fmt.Sprintf("grep 'no space left on device' hosts/10.0.0.%d.log", n))
	}
	s.awaitFeature("cities", "Aosta", 2, 3)
	s.run(renameCity("Bari"))

	s.run("for n in 2 3; do ssh 10.0.0.$n mv /var/honua/backups/old.snap .; done")
	s.awaitThreeVoters()
	s.await("honua environment sync development")
	s.awaitFeature("cities", "Bari", 1, 2, 3)
}

func TestNodeKeepsItsIdentityOnAnotherDisk(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	before := s.run(listIdentities)
	s.moveToSmallDisk(2)
	s.deploy("Bari", 1, 2, 3)
	s.run(listIdentities, before)
}

func TestStoppedClusterServesFromItsFirstNodeOn(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	before := s.run(listIdentities)
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl stop honua; done")

	// The node that was stopped first has the shortest log.
	s.run("ssh 10.0.0.1 systemctl start honua")
	s.awaitFeature("cities", "Aosta", 1)
	s.run("for n in 3 2; do ssh 10.0.0.$n systemctl start honua; done")
	s.awaitThreeVoters()
	s.deploy("Bari", 1, 2, 3)
	s.run(listIdentities, before)
}

// moveToSmallDisk gives /var/honua of a machine a file system of its own.
func (s *site) moveToSmallDisk(machine int) *faults.Disk {
	s.t.Helper()
	host := fmt.Sprint("127.0.1.", machine)
	s.run("ssh " + host + " 'systemctl stop honua; mv /var/honua moved'")
	disk, err := faults.NewDisk(filepath.Join(s.shell.Dir, "hosts", host, "var"), "honua", 96)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		if err := disk.Close(); err != nil {
			s.t.Error(err)
		}
	})
	s.run("ssh " + host + " 'cp -a moved/. /var/honua; systemctl start honua'")
	s.awaitFeature("cities", "Aosta", machine)
	s.awaitThreeVoters()
	return disk
}

func TestLeakedWebhookSecretIsRefusedEverywhere(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	const secret = "/etc/honua/webhook-secret"
	commands := s.commands("webhook")
	generate := strings.Replace(commands[0], " -o honua", "", 1) // these nodes run as the test's user
	deliver := strings.Join(commands[1:], "\n")
	installSecret := func(keepAs string) {
		s.run("ssh 10.0.0.1 '" + generate + "'; cp hosts/10.0.0.1" + secret + " " + keepAs)
		s.run("for n in 2 3; do ssh 10.0.0.$n install -m 600 /dev/stdin " + secret + " <" + keepAs + "; done")
	}
	expect := func(file, status string) {
		t.Helper()
		for n := 1; n <= 3; n++ {
			here := strings.NewReplacer(secret, file, "127.0.0.1", fmt.Sprint("10.0.0.", n), "-fsS", "-isS")
			s.run(here.Replace(deliver), status)
		}
	}
	installSecret("leaked")
	for n := 1; n <= 3; n++ {
		root := fmt.Sprintf("%s/hosts/10.0.0.%d", s.shell.Dir, n)
		s.edit(root+installedSettings, `.GitOps.Webhook.Secret = "${file:`+root+secret+`}"`)
	}
	s.run(s.rollingRestart())
	expect("leaked", "202 Accepted")

	installSecret("new")
	expect("leaked", "401 Unauthorized")
	expect("new", "202 Accepted")
}
