package security

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

const securityPage = "docs/operations/security.md"

// Marks of the blocks in docs/operations/install-manual.md that make the certificates, and that set the addresses of the cluster.
const (
	certificates = "console systemd certificates"
	operator     = "console systemd operator"
)

// consoleSecret is the variable that the documented settings name.
const consoleSecret = "CONSOLE_SECRET=one of the issuer"

// guide follows docs/operations/security.md and the installation in docs/operations/install-manual.md on this machine, with other addresses and
// folders than those pages name.
type guide struct {
	t      *testing.T
	blocks []pages.Block
	dir    string
	// programs is a folder for PATH.
	programs string
	base     harness.Ports
	// issuer and platform stand for the hosts that give tokens to people and to jobs.
	issuer, platform *issuer
	nodes            []*harness.Process
}

func openGuide(t *testing.T) *guide {
	t.Helper()
	return &guide{t: t, blocks: pages.Of(t, securityPage), dir: t.TempDir(), programs: harness.Programs(t), base: harness.TakePorts(t), issuer: newIssuer(t), platform: newIssuer(t)}
}

// settings returns the settings of a node: those of the runbook, with the additions of docs/operations/security.md.
func (g *guide) settings(node int) []byte {
	g.t.Helper()
	settings := harness.Section{}
	if err := json.Unmarshal([]byte(g.here(pages.One(g.t, "json appsettings").Text, node)), &settings); err != nil {
		g.t.Fatal(err)
	}
	for _, block := range g.blocks {
		if block.Info == "json settings" {
			block.Text = g.here(block.Text, node)
			pages.Merge(settings, pages.Settings(g.t, block))
		}
	}
	settings["Auth"].(harness.Section)["Oidc"].(harness.Section)["Issuer"] = g.issuer.url
	settings["Auth"].(harness.Section)["Workloads"].(harness.Section)["ci"].(harness.Section)["Issuer"] = g.platform.url
	text, err := json.MarshalIndent(settings, "", "  ")
	if err != nil {
		g.t.Fatal(err)
	}
	return text
}

// here changes a text about node1 into one about another node on this machine: hosts become loopback addresses, ports
// free ones, and folders temporary ones.
func (g *guide) here(text string, node int) string {
	text = strings.ReplaceAll(text, `":5000"`, `"10.0.0.1:5000"`) // all nodes are on this machine
	text = strings.ReplaceAll(text, "127.0.0.1:5080", "10.0.0.1:5080")
	text = strings.ReplaceAll(text, "sudo install -m 600 -o honua", "install -m 600") // the test's user runs the nodes
	var lines []string
	for line := range strings.Lines(text) {
		if !strings.Contains(line, `"Join"`) && !strings.Contains(line, "tls server") && !strings.Contains(line, "HONUA_ADDRESS") {
			line = strings.ReplaceAll(strings.ReplaceAll(line, "node1", "node"+strconv.Itoa(node)), "10.0.0.1", "10.0.0."+strconv.Itoa(node))
		}
		lines = append(lines, line)
	}
	text = strings.Join(lines, "")
	for port, offset := range map[string]int{"7700": 0, "7701": 1, "7702": 2, "5000": 3, "5080": 4} {
		text = regexp.MustCompile(`(10\.0\.0\.\d:)`+port).ReplaceAllString(text, "${1}"+strconv.Itoa(g.base.Base()+offset))
	}
	for from, to := range map[string]string{
		"--dir prod": "--dir pki",
		"10.0.0.":    "127.0.0.", "/etc/honua": g.etc(node), "/var/honua": filepath.Join(g.dir, "node"+strconv.Itoa(node)),
		"git@github.com:your-org/honua-config.git": "file://" + filepath.Join(g.dir, "config"),
	} {
		text = strings.ReplaceAll(text, from, to)
	}
	return text
}

func (g *guide) etc(node int) string { return filepath.Join(g.dir, "etc"+strconv.Itoa(node)) }

// shell returns a shell in the guide's directory, with these additional variables.
func (g *guide) shell(env ...string) *pages.Shell {
	return &pages.Shell{Dir: g.dir, Env: append(env, "PATH="+g.programs+":"+os.Getenv("PATH"))}
}

// run types the block with this info for a node, checks the output that the block shows, and returns the output.
func (g *guide) run(shell *pages.Shell, info string, node int) (out string) {
	g.t.Helper()
	block := pages.One(g.t, info)
	for _, command := range block.Commands() {
		out += g.typeOne(shell, block, command, node)
	}
	return out
}

func (g *guide) typeOne(shell *pages.Shell, block pages.Block, command string, node int) string {
	g.t.Helper()
	out, err := shell.Run(g.t, g.here(command, node))
	if err != nil {
		g.t.Fatalf("%s on node %d: %v", block.Place(), node, err)
	}
	block.CheckOutput(g.t, command, strings.ReplaceAll(out, g.etc(node), "/etc/honua"))
	return out
}

// signIn returns a shell with the variables that the installation exports.
func (g *guide) signIn() *pages.Shell {
	g.t.Helper()
	shell := g.shell()
	block := pages.One(g.t, operator)
	for _, command := range block.Commands() {
		if strings.HasPrefix(command, "export ") {
			g.typeOne(shell, block, command, 1)
		}
	}
	return shell
}

// Following docs/operations/security.md leads to a working cluster of three nodes with TLS on every port.
func TestDocumentedCluster(t *testing.T) {
	t.Parallel()
	g := openGuide(t)
	repo := harness.NewRepo(t, filepath.Join(g.dir, "config"), "production")
	g.run(g.shell(), certificates, 1)
	for node := 1; node <= 3; node++ {
		g.start(node)
	}
	terminal := g.signIn()
	say := func(line string) (string, error) { return terminal.Run(t, g.here(line, 1)) }
	waiting := regexp.MustCompile(`production-\d{8}-\d{6}`)
	harness.Eventually(t, harness.StartWithin, func() error {
		out, err := say("honua status")
		if err == nil && !strings.Contains(out, "Awaiting approval") {
			err = fmt.Errorf("nothing awaits approval: %s", out)
		}
		return err
	})
	out := g.run(g.shell(), operator, 1)
	out2, err := say("honua deployment approve " + waiting.FindString(out))
	if err != nil {
		t.Fatalf("approve: %v\n%s\n%s", err, out, out2)
	}
	if _, err := say("honua environment wait production --commit " + repo.Commits()[0]); err != nil {
		t.Fatal(err)
	}
	if out, err := say("honua cluster status"); err != nil || strings.Count(out, "yes") < 3 || strings.Contains(out, "\n! ") {
		t.Errorf("not all are well: %v\n%s", err, out)
	}
	g.others(say, repo)
	g.keys(terminal)
	for _, node := range g.nodes {
		if err := node.Stop(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
	}
}

// keep copies a node's certificate and keys to the place that its settings name.
func (g *guide) keep(node int) {
	g.t.Helper()
	if err := os.Mkdir(filepath.Join(g.etc(node), "tls"), 0o700); err != nil {
		g.t.Fatal(err)
	}
	name := "node" + strconv.Itoa(node)
	for from, to := range map[string]string{"ca.pem": "ca.pem", name + ".pem": "node.pem", name + ".key": "node.key", "gossip.key": "gossip.key"} {
		content, err := os.ReadFile(filepath.Join(g.dir, "pki", from))
		if err == nil {
			err = os.WriteFile(filepath.Join(g.etc(node), "tls", to), content, 0o600)
		}
		if err != nil {
			g.t.Fatal(err)
		}
	}
}

// start prepares one node as the guide says, and starts it.
func (g *guide) start(node int) {
	g.t.Helper()
	for _, dir := range []string{g.etc(node), filepath.Join(g.dir, "node"+strconv.Itoa(node))} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			g.t.Fatal(err)
		}
	}
	if err := scaffold.WriteCities(filepath.Join(g.dir, "node"+strconv.Itoa(node), "data")); err != nil {
		g.t.Fatal(err)
	}
	g.keep(node)
	if node == 1 {
		g.run(g.shell(), "console admin-token", node)
	} else if err := os.Link(filepath.Join(g.etc(1), "admin.token"), filepath.Join(g.etc(node), "admin.token")); err != nil {
		g.t.Fatal(err) // all nodes have the same token
	}
	file := filepath.Join(g.etc(node), "appsettings.Production.json")
	if err := os.WriteFile(file, g.settings(node), 0o600); err != nil {
		g.t.Fatal(err)
	}
	if out := g.run(g.shell(consoleSecret), "console check", node); strings.Contains(out, "warning") || !strings.Contains(out, "is valid") {
		g.t.Errorf("the documented configuration is weak: %s", out)
	}
	server := exec.Command(harness.Binary(g.t), "server", "--config", file)
	server.Env = append(os.Environ(), consoleSecret)
	process, err := harness.StartProcess(server, filepath.Join(g.dir, "log"+strconv.Itoa(node)))
	if err != nil {
		g.t.Fatal(err)
	}
	g.nodes = append(g.nodes, process)
	g.t.Cleanup(process.Kill)
}

// others approves deployments without a certificate: once with the token of the configuration, and once with a token
// of the identity provider, for a person whose group may approve.
func (g *guide) others(say func(string) (string, error), repo *harness.Repo) {
	g.t.Helper()
	for who, token := range map[string]string{"admin-token": "$(cat /etc/honua/admin.token)", "grace@example.org": g.issuer.token("grace@example.org", time.Hour)} {
		commit := repo.SetTitle("production", "World Cities, for "+who)
		as := "unset HONUA_CERT HONUA_KEY; export HONUA_TOKEN=" + token + "\n"
		out, err := say("honua environment sync production\n" + as + "honua deployment list -e production -o json")
		if err != nil {
			g.t.Fatalf("%s: %v\n%s", who, err, out)
		}
		_, list, _ := strings.Cut(out, `"deployments"`)
		id := regexp.MustCompile(`production-\d{8}-\d{6}[-\d]*`).FindString(list)
		if out, err := say(as + "honua deployment approve " + id + " --approver " + who); err != nil {
			g.t.Fatalf("%s: %v\n%s", who, err, out)
		}
		if out, err := say("honua environment wait production --commit " + commit); err != nil {
			g.t.Fatalf("%v\n%s", err, out)
		}
	}
}

// keys runs the commands of the guide for tokens and for the gossip key.
func (g *guide) keys(terminal *pages.Shell) {
	g.t.Helper()
	id := regexp.MustCompile(`\b[0-9a-f]{16}\b`)
	tokens := pages.One(g.t, "console token")
	for _, command := range tokens.Commands() {
		out := g.typeOne(terminal, tokens, command, 1)
		if strings.Contains(command, "token create") {
			terminal.Env = append(terminal.Env, "ID="+id.FindString(out))
		}
	}

	listed, err := terminal.Run(g.t, "honua cluster gossip-key list")
	if err != nil {
		g.t.Fatal(err)
	}
	old := id.FindString(listed)
	terminal.Env = append(terminal.Env, "OLD="+old)
	gossip := pages.One(g.t, "console gossip")
	for _, command := range gossip.Commands() {
		for _, key := range id.FindAllString(g.typeOne(terminal, gossip, command, 1), -1) {
			if key != old {
				terminal.Env = append(terminal.Env, "NEW="+key)
			}
		}
	}
}
