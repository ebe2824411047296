package security

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/s3server"
)

const settingsOfHost1 = " host1/etc/honua/appsettings.Production.json"

func TestNodeInstallAppliesTheDirectoryAndKeepsLocalSettings(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1) + "; cp prod/node1.tar.gz old.tar.gz")
	w.run(installNode(1) + " --paused")
	w.run("sed -i.bak s/Information/Debug/" + settingsOfHost1)

	w.run(`sed -i.bak '1s/{/{"Auth": {"Identities": {"grace": {"Roles": []}}},/' prod/settings.json`)
	w.run("honua tls renew --dir prod --valid 9000h; "+installNode(1), "Changed Auth.Identities.grace.Roles. Run systemctl reload honua")
	w.run("honua node install old.tar.gz --root host1", "the archive is older")
	w.run("cat"+settingsOfHost1, "grace", "Debug", "StartPaused")

	w.run("mv prod/settings.json.bak prod/settings.json; honua tls renew --dir prod --valid 9000h; " + installNode(1))
	w.run("! grep grace" + settingsOfHost1)
	w.run("cat"+settingsOfHost1+".previous", "grace")

	// Earlier releases kept no copy of settings.json.
	w.run("rm host1/etc/honua/.received-settings.json; honua cluster add-node --dir prod node1=127.0.0.9")
	w.run("honua tls renew --dir prod --valid 9000h; "+installNode(1), "Cluster.AdvertiseHost")
	w.run("cmp prod/node1.key host1/etc/honua/tls/node.key; cat"+settingsOfHost1, "127.0.0.9:7701", "Debug")
	w.run("! grep 127.0.0.1" + settingsOfHost1)
}

func TestNodeInstallNeverRevivesARevokedDeployKey(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	server := gitserver.NewSSH(t) // it accepts only its own key, as after a rotation
	w.run(fmt.Sprintf("%s --yes --repository ssh://git@%s$PWD/config%s", initProd, server.Address, w.specs(1, 2, 3)))
	w.run(installNode(2)+" --paused", "Warning: node2 cannot read the repository")
	out := w.run("honua cluster add-node --dir prod"+w.specs(1)+"; "+installNode(1), "into the cluster directory", "Installed node1")
	if strings.Contains(out, "ssh-ed25519") {
		t.Errorf("the installer offers the revoked key:\n%s", out)
	}

	const installed = " host1/etc/honua/git/deploy.key"
	w.run("touch host1/var/honua/cluster/raft.db; cp " + server.KeyFile + installed)
	w.run(installNode(1)+"; cmp "+server.KeyFile+installed, "Kept", "which works")

	w.run("cp " + server.KeyFile + " prod/deploy.key; honua tls renew --dir prod; " + installNode(2))
	w.run("honua config check --git host2/etc/honua/appsettings.Production.json", "branch main is at")
}

func TestRestoreReportsAnotherRepositoryUntilOneIsApplied(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1) + "; " + installNode(1) + " --new-cluster")
	w.start(1)
	w.await("honua deployment list", "Completed")
	metrics, err := harness.Get(t.Context(), "http://"+w.endpoint(1, 3)+"/metrics")
	w.must(err)
	w.must(containsAll(string(metrics.Body), []string{"honua_raft_failure_tolerance 0", "honua_raft_voters 1", "honua_tls_certificate_lifetime_seconds{"}))
	w.run(`cp -r config maps; sed -i.bak 's,/config",/maps",' prod/settings.json`)
	w.run("honua settings apply prod/settings.json; honua cluster snapshot save backup.snap", "in effect at index")

	w.nodes[1].Kill()
	w.run("rm host1/var/honua/cluster/raft.db; touch host1/var/honua/cluster/new-cluster")
	w.start(1)
	w.awaitMembers(1, 1, 0)
	w.run("honua cluster snapshot restore backup.snap --reason lost --yes", "/config, but", "/maps")
	w.fails("honua status --exit-code", "/config, but", "/maps")
	w.run("honua settings apply prod/settings.json.bak", "nothing changes")
	if out := w.run("honua status"); strings.Contains(out, "/maps") {
		t.Errorf("the choice was not recorded:\n%s", out)
	}
}

func TestNoCommandIgnoresAKeyInSilence(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1) + "; " + installNode(1) + " --new-cluster")
	w.start(1)
	w.await("honua settings show", "repositoryUrl")

	w.run(`sed -i.bak '1s/{/{"Auth": {"Identities": {"grace": {"Roles": []}}}, "Bakup": {"Keep": 3},/' prod/settings.json`)
	w.run(`sed -i.bak 's/"Api": {/&"HttpAddress": ":8080",/' prod/settings.json`)
	w.run("honua settings apply prod/settings.json", "nor applied", "Auth.Identities.grace.Roles", "Api.HttpAddress", "Bakup")
	w.run("honua settings apply prod/settings.json -o json 2>/dev/null", "notApplied", "Auth.Identities.grace.Roles")
	for _, command := range []string{"honua tls renew --dir prod --valid 9000h", installNode(1), "honua cluster add-node --dir prod" + w.specs(2)} {
		w.run(command, `Api.HttpAddress in settings.json is not applied`, `"httpPort"`, "Bakup in settings.json is not a setting")
	}

	w.run(`sed -i.bak 's/"name": "node1",/&"httpPort": 8080,/' prod/nodes.json; honua tls renew --dir prod --valid 9000h`)
	w.run(installNode(1)+"; grep 127.0.0.1:8080"+settingsOfHost1, "Changed Api.HttpAddress. Restart")
	w.run("mv prod/nodes.json.bak prod/nodes.json; honua tls renew --dir prod --valid 9000h")
	// The default port is back. Without systemd, the installer cannot tell that the node itself still holds it.
	w.fails(installNode(1), w.endpoint(1, 3), "address already in use")

	w.run("honua cluster remove node2 --dir prod; test ! -e prod/node2.tar.gz", "is not a member", "node2 has left prod")
	w.fails("honua cluster remove node9 --dir prod --yes", "node9")
}

func TestInstallerRefusesOnlyChangesThatBreakTheBucket(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	store := s3server.New(t)
	setKey := func(key string) {
		w.run("printf 'S3_KEY=%s\\nS3_SECRET=%s\\n' " + key + " " + s3server.SecretKey + " > prod/honua.env; honua tls renew --dir prod")
	}
	w.run(initProd + w.specs(1))
	w.run(fmt.Sprintf(`sed -i.bak '1s|{|{"Backup": {"S3": {"Endpoint": %q, "Bucket": %q, "AccessKey": "${S3_KEY}", "SecretKey": "${S3_SECRET}"}},|' prod/settings.json`,
		store.URL, s3server.Bucket))
	const refused = "InvalidAccessKeyId"
	setKey("WRONG")
	w.fails(installNode(1)+" --new-cluster", "cannot take backups", refused)
	setKey(s3server.AccessKey)
	w.run(installNode(1)+" --new-cluster", "branch main is at")

	setKey("WRONG")
	w.fails(installNode(1), "no file of node1 was replaced", refused)
	setKey(s3server.AccessKey)

	store.SetFault(func(w http.ResponseWriter, _ *http.Request) bool {
		s3server.Refuse(w, http.StatusForbidden, "AccountProblem", "The account is suspended.")
		return true
	})
	w.run(`sed -i.bak 's|"Backup": {|&"Keep": 9, |' prod/settings.json; honua tls renew --dir prod`)
	w.run(installNode(1), "Warning", "AccountProblem", "Changed Backup.Keep")
	if out := w.run("honua node install prod/node1.tar.gz --root rebuilt --new-cluster --paused", "AccountProblem"); strings.Contains(out, "cannot read the repository") {
		t.Errorf("Git is blamed for the bucket:\n%s", out)
	}
	w.run(`sed -i.bak 's|"Bucket"|"Prefix": "maps", &|' prod/settings.json; honua tls renew --dir prod`)
	w.fails(installNode(1), "no file of node1 was replaced", "AccountProblem")
}
