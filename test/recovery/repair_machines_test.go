//go:build system && slow

package recovery

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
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
	s.run("honua cluster add-node --dir prod node3=10.0.0.3")
	s.reinstall()
	s.restore("backup.snap")
	s.awaitFeature("cities", "Aosta", 1, 2, 3)
}

// Only the cluster directory and the bucket are left. The settings and the commands are those of the manual.
func TestClusterIsRebuiltFromItsDirectoryAndItsBucket(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	store := s3server.New(t)
	s.shell.Env = append(s.shell.Env, store.Environ()...)
	s.uploadBackups(store)
	s.deploy("Bari", 1, 2, 3)
	s.run(`honua deployment rollback -e development --reason "the wrong town"`)
	s.awaitFeature("cities", "Aosta", 1, 2, 3)
	s.run("honua token create --identity nightly --role backup --ttl 1h")
	const decisions = `honua deployment list -o json | jq -c '.deployments[] | [.id, .state]'
honua token list -o json | jq -c '.tokens[] | [.id, .identity]'
honua audit list -o json | jq -c '.records[] | select(.reason == "the wrong town")'`
	before := s.run(decisions, "RolledBack", "nightly", "the wrong town")
	newest := s.command("backups", "snapshot list") + " -o json | jq -r '.backups[0].file // empty'"
	for range 2 { // the next backup may have begun before the last decision
		s.await(fmt.Sprintf(`[[ $(%s) > "%s" ]]`, newest, s.run(newest)))
	}

	s.run("mv config gone; for n in 1 2 3; do ssh 10.0.0.$n systemctl kill honua; rm -r hosts/10.0.0.$n; done")
	backup := s.run(newest, "s3://")
	s.reinstall()
	s.restore(backup)
	s.awaitFeature("cities", "Aosta", 1, 2, 3)
	s.run(decisions, strings.Split(before, "\n")...)
	s.await(fmt.Sprintf(`[[ $(%s) > "%s" ]]`, newest, backup))
	s.run("honua cluster snapshot inspect "+backup, "is intact")
}

// uploadBackups follows "Upload to S3", with a backup every second.
func (s *site) uploadBackups(store *s3server.Server) {
	s.t.Helper()
	blocks := pages.Of(s.t, "docs/operations/disaster-recovery.md")
	at := slices.IndexFunc(blocks, func(b pages.Block) bool { return strings.Contains(b.Text, `"S3"`) })
	if at < 0 {
		s.t.Fatal("the manual has no settings for S3")
	}
	section := strings.NewReplacer(
		"https://s3.example.com", store.URL, "AKIAEXAMPLEKEYID", s3server.AccessKey,
		"file:/etc/honua/files/s3-secret-key", "S3_SECRET_KEY", // each machine has that file at another path
	).Replace(blocks[at].Text)
	s.run("(umask 077; echo S3_SECRET_KEY=" + s3server.SecretKey + " >>prod/honua.env)")
	s.edit("prod/settings.json", ". * {"+section+`} | .Backup.Interval = "1s"`)
	s.update(1, 2, 3)
	s.run("for n in 1 2 3; do ssh 10.0.0.$n systemctl restart honua; done")
	s.awaitThreeVoters()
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
	s.restore("backup.snap")
	s.deploy("Como", 1, 2, 3)
	s.await("honua status --exit-code")
}

// reinstall makes a new, paused cluster of three empty machines.
func (s *site) reinstall() {
	s.t.Helper()
	s.run("honua tls renew --dir prod")
	s.run("for n in 1 2 3; do scp bin/honua prod/node$n.tar.gz 10.0.0.$n:; done")
	for _, node := range []string{"node3", "node2", "node1"} {
		s.run(s.command("systemd reinstall", node))
	}
	s.awaitThreeVoters() // below --root, the installer does not wait for a leader
}

func (s *site) restore(backup string) {
	s.t.Helper()
	for _, step := range []string{"environment pause", "snapshot restore", "environment resume"} {
		s.run(strings.Replace(s.command("systemd reinstall", step), "backup.snap", backup, 1))
	}
}
