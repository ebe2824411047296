package security

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

func TestOneNodeGrowsToThreeAfterAGossipKeyRotation(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd+w.specs(1), "honua cluster apply --dir prod")
	w.run(installNode(1))
	w.start(1)
	w.await("honua cluster status --stale", "found no cluster to join", "--new-cluster")
	w.run(installNode(1) + " --new-cluster")
	founded := w.awaitMembers(1, 1, 0)
	w.await("ls host1/var/honua/backups", ".snap")
	w.run("! grep 'backup failed' node1.log")

	w.run("honua cluster add-node --dir prod" + w.specs(2))
	w.run(installNode(2)) // with the key that is about to be removed
	fingerprint := regexp.MustCompile(`\b[0-9a-f]{16}\b`)
	oldKey := fingerprint.FindString(w.run("honua cluster gossip-key list"))
	unsaved := fingerprint.FindString(w.run("honua cluster gossip-key install"))
	w.fails("honua cluster gossip-key use --dir prod "+unsaved, "does not have the key")
	w.fails("honua tls ca --dir other; honua cluster gossip-key install --dir other", "belongs to another cluster")
	newKey := fingerprint.FindString(w.run("honua cluster gossip-key install --dir prod"))
	w.run("honua cluster gossip-key use --dir prod " + newKey)
	w.run("honua cluster gossip-key remove " + oldKey)

	w.start(2)
	w.await("honua status --timeout 1s --address "+w.endpoint(2, 0), "gossip key differs from that of "+w.endpoint(1, 2))
	for node, want := range map[int]int{1: http.StatusOK, 2: http.StatusServiceUnavailable} {
		if got := w.consoleStatusBehindProxy(node); got != want {
			t.Errorf("the console of node%d answers a proxy with %d, want %d", node, got, want)
		}
	}
	w.run(installNode(2), "Replacing", "gossip.key")
	w.nodes[2].Kill()
	w.start(2)

	w.run("honua cluster add-node --dir prod" + w.specs(3))
	w.run("honua cluster add-node --dir prod --replica" + w.specs(4))
	w.fails(installNode(4)+" --new-cluster", "needs the install archive of a voter")
	for _, node := range []int{3, 4} {
		w.run(installNode(node))
		w.start(node)
	}
	w.awaitMembers(3, 3, 1)
	w.await("honua health ready --http-address "+w.endpoint(4, 3)+" && echo serves", "serves")

	w.nodes[1].Kill()
	w.must(os.RemoveAll(w.path("host1")))
	w.run(installNode(1) + " --new-cluster")
	w.start(1)
	w.await("honua cluster status --stale -o json --address "+w.endpoint(1, 0), founded)
}

func TestClusterInitKeepsKeysPrivate(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run("git init -q; " + initProd + w.specs(1, 2, 3))
	if out := w.run("git status --porcelain prod; find prod -perm /077 ! -name '*.pem'"); out != "" {
		t.Errorf("visible to Git or to other users:\n%s", out)
	}
	archive := w.run("tar -xzOf prod/node1.tar.gz")
	for name, want := range map[string]bool{"node1": true, "node2": false, "ca": false, "admin": false} {
		if got := strings.Contains(archive, w.run("cat prod/"+name+".key")); got != want {
			t.Errorf("the archive has the key of %s: %v", name, got)
		}
	}
	w.run("cp -r prod before")
	w.fails(initProd+w.specs(1), "never overwritten")
	w.run("diff -r before prod")
	w.fails(initProd+" --dir other/prod"+w.specs(1), "the context prod belongs to another cluster")
	w.run(`test -z "$(ls -A other)"`)

	w.run("rm -r prod; " + initProd + w.specs(1)) // as if interrupted after it saved the context
	w.run("honua tls client --dir prod --name grace --role viewer")
	w.fails("honua cluster add-node --dir prod grace="+w.endpoint(2, 0), "not a node's certificate")
	w.run("cp prod/ca.pem prod/copy.pem; honua tls renew --dir prod", "grace.pem is valid until", "copy.pem was not renewed")
}

func TestClusterInitRefusesBadArguments(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	for arguments, want := range map[string]string{
		"node1":                               "write NAME=HOST",
		"../a=127.0.0.1":                      "cannot name a node",
		"a=127.0.0.256":                       "is not a host",
		"a=0.0.0.0":                           "is not a host",
		"a=server.other.honua":                "is not a host",
		"a=127.0.0.1:22":                      "a port from 1024",
		"CA=127.0.0.1":                        "reserved",
		"a=127.0.0.1 A=127.0.0.2":             "used twice",
		"a=127.0.0.1:8000 b=127.0.0.1:8004":   "would both use 127.0.0.1:8004",
		"a=127.0.0.1 b=b.invalid":             "only one is on loopback",
		"a=127.0.0.1 -e common,prod":          "cannot be an environment",
		"a=127.0.0.1 --public-url gis":        "Api.PublicUrl",
		"a=127.0.0.1 --repository config":     "not a repository URL",
		"a=127.0.0.1 --git-password-file key": "need an https:// repository",
	} {
		w.fails(initProd+" "+arguments, want)
		w.run("test ! -e prod; test ! -e contexts.json")
	}
}

func TestNodeInstallRefusesAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1, 2, 3))
	w.fails("head -c -4 prod/node1.tar.gz >cut; honua node install cut --root host1", "damaged", "Copy it again")

	busy, err := net.Listen("tcp", w.endpoint(1, 1))
	w.must(err)
	w.fails(installNode(1), w.endpoint(1, 1), "address already in use", "node1=HOST:PORT")
	w.must(busy.Close())
	w.run("test ! -e host1")

	w.fails("mv config away; "+installNode(1), "cannot be read", "run this command again")
	w.run("mv away config; "+installNode(1), "Installed node1")

	w.run("echo '// edited' >>host1/etc/honua/appsettings.Production.json; cp -r host1/etc before")
	w.run(installNode(1), "Kept the certificate")
	w.fails(installNode(1)+" --paused", "cannot change an installed node")
	w.fails("honua node install prod/node2.tar.gz --root host1", "another node")
	w.run(initProd + " --dir other" + w.specs(1))
	w.fails("honua node install other/node1.tar.gz --root host1", "another CA")
	w.run("diff -r before host1/etc")

	w.run("mv host1/etc/honua/{appsettings.Production,own}.json; touch host1/var/honua/cluster/raft.db")
	w.fails("honua node install other/node1.tar.gz --root host1", "another CA")
}

func TestNodeInstallKeepsAPackagedBinary(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run(initProd + w.specs(1))
	w.run(`install -D /dev/null host1/usr/lib/systemd/system/honua.service; install -D "$(command -v honua)" host1/usr/bin/honua`)
	w.run(installNode(1), "host1/usr/bin/honua server")
	w.run("test ! -e host1/usr/local; test ! -e host1/etc/systemd")
}

func TestClusterInitPinsTheGitHostKey(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	server := gitserver.NewSSH(t)
	command := fmt.Sprintf("%s --repository ssh://git@%s$PWD/config%s", initProd, server.Address, w.specs(1, 2, 3))
	w.fails(command+" <<<no", "SHA256:", "not confirmed")
	w.run(command + " <<<yes; cmp prod/known_hosts " + server.KnownHosts)
	w.fails(installNode(1), "read-only deploy key", w.run("cat prod/deploy.key.pub"))

	w.run("mkdir .ssh; cp prod/known_hosts .ssh; rm -r prod")
	server.ChangeHostKey(t)
	w.run(command + "; cmp prod/known_hosts .ssh/known_hosts")
	w.fails(installNode(1), "not the one that known_hosts lists")
}

func TestClusterInitPassesHTTPCredentialsToNodes(t *testing.T) {
	t.Parallel()
	w := newWorkstation(t)
	w.run("git clone -q --bare config maps.git")
	server := gitserver.New(t, w.dir)
	server.RequireLogin("bot", "secret-token")
	w.must(os.WriteFile(w.path("token"), []byte("\ufeffsecret-token\r\n"), 0o600))
	w.run(initProd + " --git-username bot --git-password-file token --repository " + server.URL + "/maps.git" + w.specs(1))
	w.run(installNode(1), "branch main is at")
	w.run("! grep secret-token prod/settings.json host1/etc/honua/*.json")
}
