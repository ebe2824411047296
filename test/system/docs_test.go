//go:build system

package system

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The first minute of the README, and the examples of what is served, work as they are written.
func TestDocumentedFirstMinute(t *testing.T) {
	newHost(t, t.TempDir()).typeAll(pages.Marked(t, "dev"))
}

// The three commands of the README publish a file of the reader's repository, and hold back a broken export.
func TestDocumentedOwnFile(t *testing.T) {
	h := newHost(t, t.TempDir())
	block := pages.One(t, "console own")
	h.run(`git init -q /srv/maps && printf 'name,lon,lat\nHarbour,8.5,47.5\n' > /srv/maps/stations.csv`)
	shell := h.shell()
	shell.Env = append(shell.Env, "PATH="+harness.Programs(t)+":"+os.Getenv("PATH"))
	for _, line := range append([]string{"cd /srv/maps"}, block.Commands()...) {
		h.typed(block, shell, line)
	}
	typed := func(line, want string) {
		t.Helper()
		if out, err := shell.Run(t, line); err != nil || !strings.Contains(out, want) {
			t.Fatalf("%s: %v; want %q in\n%s", line, err, want, out)
		}
	}
	const harbour = "curl -fsS --retry 5 'localhost:5000/ogc/collections/stations/items?bbox=8,47,9,48'"
	typed(`honua deployment approve -e production --commit "$(git rev-parse HEAD)"`, "Completed")
	typed(harbour, "Harbour")
	typed("sed -i s/8.5,47.5/0,0/ stations.csv && git commit -qam Export && honua environment sync production", "awaits approval")
	typed(harbour, "Harbour")
}

// A reader of the tutorial uses two terminals. The first one runs the servers.
func TestTutorial(t *testing.T) {
	h := newHost(t, t.TempDir())
	shell := h.shell()
	terminal := h.shell()
	for _, block := range pages.Marked(t, "tutorial") {
		for _, line := range block.Commands() {
			h.typed(block, shell, line)
		}
		shell = terminal
	}
}

// The same works with cities from a database.
func TestDocumentedDatabase(t *testing.T) {
	newHost(t, t.TempDir()).typeAll(append(pages.Marked(t, "postgis"), pages.Marked(t, "capture")...))
}

// site is a cluster of three hosts as in docs/operations/install-manual.md, with the settings that other pages add.
type site struct {
	t     *testing.T
	hosts []*host
	// env is the environment of the person who types, and who commits as grace.
	env []string
	// key is the public key of grace.
	key string
	// terminal is a shell of the first host, with the addresses and credentials that the page has exported.
	terminal *pages.Shell
}

const (
	installPage = "docs/operations/install-manual.md"
	runbookPage = "docs/operations/runbook.md"
)

// The documentation leads from the source to three hosts with TLS, signed commits, backups and a webhook. All
// commands are run as they are written.
func TestDocumentedOperations(t *testing.T) {
	s := newSite(t)
	s.hosts[0].typeAll(slices.Concat(pages.Marked(t, "systemd build"), pages.Marked(t, "systemd certificates"), pages.Marked(t, "source")))
	s.install()
	s.configure()
	s.found()
	for _, h := range s.hosts {
		s.typeOn(h, pages.Marked(t, "server")...)
	}
	s.signIn()
	s.await("AwaitingApproval")
	s.act(`honua deployment approve "$ID"`)
	for _, block := range operations(t) {
		s.commit(block.Place())
		s.typeIn(s.terminal, s.hosts[0], block)
	}
	for _, block := range slices.Concat(pages.Marked(t, "webhook")[1:], pages.Marked(t, "signatures")[2:]) {
		s.typeIn(s.terminal, s.hosts[0], block)
	}
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{t: t}
	shared := t.TempDir()
	home := t.TempDir()
	for range 3 {
		s.hosts = append(s.hosts, newHost(t, shared))
	}
	connect(t, s.hosts)
	s.env = []string{"HOME=" + home, "GOCACHE=" + strings.TrimSpace(command(t, "go", "env", "GOCACHE")), "GOMODCACHE=" + strings.TrimSpace(command(t, "go", "env", "GOMODCACHE"))}
	must(t, os.Mkdir(filepath.Join(home, ".ssh"), 0o700))
	command(t, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "", "-f", filepath.Join(home, ".ssh", "id_ed25519"))
	s.key = strings.TrimSpace(read(t, filepath.Join(home, ".ssh", "id_ed25519.pub")))
	return s
}

// shell returns a shell on a host, in which the key of grace in the documentation is replaced by her real one.
func (s *site) shell(h *host) *pages.Shell {
	shell := h.shell()
	shell.Env = append(shell.Env, s.env...)
	for _, line := range pages.Marked(s.t, "signatures")[0].Commands() {
		if _, key, found := strings.Cut(line, "ssh-ed25519 "); found {
			key, _, _ = strings.Cut(key, "'")
			shell.Places = []string{"ssh-ed25519 " + key, s.key}
		}
	}
	return shell
}

// typeOn runs blocks in shells of a host.
func (s *site) typeOn(h *host, blocks ...pages.Block) {
	s.t.Helper()
	for _, block := range blocks {
		s.typeIn(s.shell(h), h, block)
	}
}

// typeIn runs a block. $ID is the newest deployment.
func (s *site) typeIn(shell *pages.Shell, h *host, block pages.Block) {
	s.t.Helper()
	for _, line := range block.Commands() {
		if strings.Contains(line, "$ID") {
			shell.Env = append(shell.Env, "ID="+s.newest("id"))
		}
		h.typed(block, shell, line)
	}
}

// install copies the program, the certificates and the keys to each host.
func (s *site) install() {
	s.t.Helper()
	s.hosts[0].run("cp -r bin/honua pki /srv/")
	for i, h := range s.hosts {
		h.run(fmt.Sprintf(`install -m 755 /srv/honua /usr/local/bin/honua
mkdir -p /etc/honua/tls && cp /srv/pki/ca.pem /srv/pki/gossip.key /etc/honua/tls/
cp /srv/pki/node%[1]d.pem /etc/honua/tls/node.pem && cp /srv/pki/node%[1]d.key /etc/honua/tls/node.key
cp gitsync/internal/signature/testdata/pgp.asc /etc/honua/keys.asc`, i+1))
	}
}

// configure writes the settings of the runbook to each host, with those that other pages add.
func (s *site) configure() {
	s.t.Helper()
	signers := pages.Marked(s.t, "signatures")[0]
	secret := pages.Marked(s.t, "webhook")[0]
	s.hosts[0].run("systemd-sysusers - <deploy/systemd/honua.sysusers")
	s.typeOn(s.hosts[0], secret)
	s.hosts[0].run("cp /etc/honua/webhook-secret /srv/webhook-secret")
	for i, h := range s.hosts {
		s.typeOn(h, signers)
		h.run("install -m 600 /srv/webhook-secret /etc/honua/webhook-secret")
		settings := map[string]any{}
		for _, block := range pages.Of(s.t, installPage) {
			if block.Info == "json appsettings" {
				must(s.t, json.Unmarshal([]byte(block.Text), &settings))
			}
		}
		of := []string{
			"node1", fmt.Sprintf("node%d", i+1), "10.0.0.1", fmt.Sprintf("10.0.0.%d", i+1),
			"git@github.com:your-org/honua-config.git", "file:///srv/honua-config",
		}
		join := settings["Cluster"].(map[string]any)["Join"]
		delete(settings["Cluster"].(map[string]any), "Join")
		pages.Translate(settings, of...)
		settings["Cluster"].(map[string]any)["Join"] = join
		for _, block := range pages.All(s.t) {
			if block.Info == "json settings" && block.Page != "docs/operations/security.md" {
				pages.Merge(settings, pages.Settings(s.t, block))
			}
		}
		content, err := json.MarshalIndent(settings, "", "  ")
		must(s.t, err)
		file := filepath.Join(s.t.TempDir(), "appsettings.json")
		must(s.t, os.WriteFile(file, content, 0o600))
		h.run("install -m 600 '" + file + "' /etc/honua/appsettings.Production.json")
	}
}

// found puts the repository where the nodes look for it. Its first commit is signed as the documentation says.
func (s *site) found() {
	s.t.Helper()
	shell := s.shell(s.hosts[0])
	lines := append([]string{"honua init /srv/honua-config", "cd /srv/honua-config"}, pages.Marked(s.t, "signatures")[1].Commands()...)
	for _, line := range append(lines, "git commit -q --allow-empty -m 'Begin to sign'") {
		_, err := shell.Run(s.t, line)
		must(s.t, err)
	}
}

// signIn runs the commands of the page that export variables.
func (s *site) signIn() {
	s.t.Helper()
	s.terminal = s.shell(s.hosts[0])
	for _, line := range pages.One(s.t, "console systemd operator").Commands() {
		if strings.HasPrefix(line, "export ") {
			s.act(line)
		}
	}
}

// commit makes a signed commit that changes a title.
func (s *site) commit(title string) {
	s.t.Helper()
	shell := s.shell(s.hosts[0])
	for _, line := range []string{
		"cd /srv/honua-config", `sed -i 's,"title": "[^"]*","title": "` + title + `",' environments/production/metadata.json`, "git commit -qam 'Another title'",
	} {
		_, err := shell.Run(s.t, line)
		must(s.t, err)
	}
	s.act("honua environment sync production")
	s.await("AwaitingApproval")
}

// act runs a command as the admin.
func (s *site) act(line string) string {
	s.t.Helper()
	if strings.Contains(line, "$ID") {
		s.terminal.Env = append(s.terminal.Env, "ID="+s.newest("id"))
	}
	out, err := s.terminal.Run(s.t, line)
	must(s.t, err)
	return out
}

// operations returns the blocks of the runbook that are run while the cluster runs.
func operations(t *testing.T) (blocks []pages.Block) {
	for _, block := range pages.Marked(t, "production") {
		if block.Page == runbookPage {
			blocks = append(blocks, block)
		}
	}
	return blocks
}

// newest returns a field of the newest deployment.
func (s *site) newest(field string) string {
	s.t.Helper()
	return strings.TrimSpace(s.act("honua deployment list -e production -o json | jq -r '.deployments[0]." + field + "'"))
}

func (s *site) await(state string) {
	s.t.Helper()
	harness.Eventually(s.t, harness.StartWithin, func() error {
		out, err := s.terminal.Run(s.t, "honua deployment list -e production -o json | jq -r '.deployments[0].state'")
		if err == nil && strings.TrimSpace(out) != state {
			err = fmt.Errorf("the newest deployment is %s, not %s", out, state)
		}
		return err
	})
}
