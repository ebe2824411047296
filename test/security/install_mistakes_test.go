package security

import (
	"strings"
	"testing"
)

func TestMistypedAddNodeCanBeUndone(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1))
	w.run(installNode(1))
	for _, host := range []string{"127.0.0.8", "127.0.0.9"} {
		w.run("honua cluster add-node --dir prod node1="+host, "node1 already exists", "replaces it")
	}
	w.run("honua cluster add-node --dir prod" + w.specs(1))
	w.run("honua tls renew --dir prod --valid 9000h")
	w.run("cmp prod/node1.key host1/etc/honua/tls/node.key")
	w.run(installNode(1), "Renewed the certificate")
	w.run(`test -z "$(find prod -perm /077 ! -name '*.pem')"`)
}

func TestChangeOfRoleIsReported(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	addNode2 := "honua cluster add-node --dir prod" + w.specs(2)
	w.run(initProd + w.specs(1) + "; " + installNode(1) + " --new-cluster")
	w.run(addNode2 + " --replica; " + installNode(2))
	if out := w.run(addNode2 + " --replica; " + installNode(2)); strings.Contains(out, "Warning") {
		t.Errorf("a warning although the role is the same:\n%s", out)
	}
	w.start(1)
	w.start(2)
	w.awaitMembers(1, 1, 1)

	w.run(addNode2, "changes node2 from a read replica to a voter", "add-node --dir DIR"+w.specs(2)+" --replica")
	w.run(installNode(2), "the archive is for a voter, but this node stays a read replica", "set Cluster.Voter")

	w.run(`sed -i.bak 's/"Voter": false/"Voter": true/' host2/etc/honua/appsettings.Production.json`)
	w.nodes[2].Kill()
	w.start(2)
	w.awaitMembers(1, 2, 0)

	w.run(addNode2+" --replica", "changes node2 from a voter to a read replica")
	w.run(installNode(2), "the archive is for a read replica, but this node stays a voter")
}

func TestWrongBranchNamesARemedyThatWorks(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run("git -C config branch -m master; " + initProd + w.specs(1))
	w.fails(installNode(1)+" --new-cluster", "master", "settings.json in the cluster directory", "honua tls renew")
	w.fails(initProd+" --branch master"+w.specs(1), "edit its settings.json")
	w.run(`sed -i.bak 's/"main"/"master"/' prod/settings.json; honua tls renew --dir prod`)
	w.run(installNode(1), "branch master is at")

	w.run("printf '[%.0s' {1..5000} >prod/settings.json")
	w.fails("honua tls renew --dir prod", "nested more than")
	w.fails("honua config check prod/settings.json", "nested more than")
}

func TestInstallationQuotesUnusualPaths(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(`cp "$(command -v honua)" 'honua (1)'`)
	w.run(initProd + w.specs(1))
	w.run(`honua tls ca --dir pki; honua tls server --dir pki --name node1 --ip 127.0.0.1; './honua (1)' tls renew --dir pki >printed`)
	// Like ssh, this joins the arguments after the host, and has a shell parse them.
	const mocks = `ssh() { shift 2; eval "$*"; }; sudo() { test -x "$1" || test "$1" = ./honua; }; `
	w.run(mocks+`eval "$(grep ' ssh ' printed) && echo parsed"`, "parsed")

	w.run("honua node install prod/node1.tar.gz --root '100% maps'")
	w.run("cat '100% maps/etc/systemd/system/honua.service'",
		`ExecStart="/`, `/100%% maps/usr/local/bin/honua" server --config "/`, `ReadWritePaths="/`, "WorkingDirectory=/")
	w.run(`honua node install prod/node1.tar.gz --root "it's"`, "Wrote no systemd unit")
}

func TestFirstBackupFollowsTheFirstDeployment(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(strings.Replace(initProd, "development", "production", 1) + w.specs(1))
	w.run(installNode(1) + " --new-cluster")
	w.start(1)
	w.await("honua status", "Awaiting approval")
	w.run("honua deployment approve -e production --commit $(git -C config rev-parse HEAD)")
	w.await("ls host1/var/honua/backups", ".snap")
	w.run("honua cluster snapshot restore host1/var/honua/backups/*.snap --reason test --yes", "1 environment activated again")
	w.run("honua deployment list", "Completed")
}

func TestStatusNamesAnUnreadableSecret(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1))
	w.run(installNode(1) + " --new-cluster")
	w.start(1)
	w.awaitMembers(1, 1, 0)
	w.run("mv host1/etc/honua/tls/gossip.key .")
	w.await("honua status", "the secret of Cluster.GossipKey cannot be read")
	w.run("mv gossip.key host1/etc/honua/tls")
	w.await("honua status --exit-code && echo no problems", "no problems")
}
