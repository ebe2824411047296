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
	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/pages"
)

const securityPage = "docs/operations/security.md"

// Marks of the blocks in docs/operations/install-linux.md that make the certificates, and that set the addresses of the cluster.
const (
	certificates = "console systemd certificates"
	operator     = "console systemd operator"
)

// consoleSecret is the variable that the documented settings name.
const consoleSecret = "CONSOLE_SECRET=one of the issuer"

// guide follows docs/operations/security.md and the installation in docs/operations/install-linux.md on this machine, with other addresses and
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

// block returns the text of all blocks of commands with this mark, in the order of the pages.
func (g *guide) block(kind string) string {
	g.t.Helper()
	text := ""
	for _, block := range pages.All(g.t) {
		if block.Info == kind {
			text += block.Text
		}
	}
	if text == "" {
		g.t.Fatalf("no page has a block %q", kind)
	}
	return text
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
		"10.0.0.": "127.0.0.", "/etc/honua": g.etc(node), "/var/honua": filepath.Join(g.dir, "node"+strconv.Itoa(node)),
		"git@github.com:your-org/honua-config.git": "file://" + filepath.Join(g.dir, "config"),
	} {
		text = strings.ReplaceAll(text, from, to)
	}
	return text
}

func (g *guide) etc(node int) string { return filepath.Join(g.dir, "etc"+strconv.Itoa(node)) }

// run runs the commands of a block as one script, after the commands in before, and returns their output.
func (g *guide) run(kind string, node int, before string, env ...string) string {
	g.t.Helper()
	var script strings.Builder
	for line := range strings.Lines(before + g.block(kind)) {
		command, is := strings.CutPrefix(line, "$ ")
		if !is {
			g.t.Fatalf("%s: %q is no command", kind, line)
		}
		if strings.HasPrefix(command, "sudo install ") {
			continue // the program is in PATH
		}
		script.WriteString(command)
	}
	command := exec.CommandContext(g.t.Context(), "bash", "-euo", "pipefail", "-c", g.here(script.String(), node))
	command.Dir = g.dir
	command.Env = append(append(os.Environ(), "PATH="+g.programs+":"+os.Getenv("PATH"), "NO_COLOR=1"), env...)
	out, err := command.CombinedOutput()
	if err != nil {
		g.t.Fatalf("%s of node %d: %v\n%s\n%s", kind, node, err, script.String(), out)
	}
	return string(out)
}

// Following docs/operations/security.md leads to a working cluster of three nodes with TLS on every port.
func TestDocumentedCluster(t *testing.T) {
	t.Parallel()
	g := openGuide(t)
	repo := harness.NewRepo(t, filepath.Join(g.dir, "config"), "production")
	g.run(certificates, 1, "")
	for node := 1; node <= 3; node++ {
		g.start(node)
	}
	client := regexp.MustCompile(`(?m)^\$ export .*\n`).FindAllString(g.block(operator), -1)
	say := func(line string) (string, error) {
		command := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", g.here(strings.ReplaceAll(strings.Join(client, ""), "$ ", "")+line, 1))
		command.Dir, command.Env = g.dir, append(os.Environ(), "PATH="+g.programs+":"+os.Getenv("PATH"))
		out, err := command.CombinedOutput()
		return string(out), err
	}
	waiting := regexp.MustCompile(`production-\d{8}-\d{6}`)
	harness.Eventually(t, harness.StartWithin, func() error {
		out, err := say("honua status")
		if err == nil && !strings.Contains(out, "Awaiting approval") {
			err = fmt.Errorf("nothing awaits approval: %s", out)
		}
		return err
	})
	out := g.run(operator, 1, "")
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
	g.keys(say, client)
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
		g.run("console admin-token", node, "")
	} else if err := os.Link(filepath.Join(g.etc(1), "admin.token"), filepath.Join(g.etc(node), "admin.token")); err != nil {
		g.t.Fatal(err) // all nodes have the same token
	}
	file := filepath.Join(g.etc(node), "appsettings.Production.json")
	if err := os.WriteFile(file, g.settings(node), 0o600); err != nil {
		g.t.Fatal(err)
	}
	if out := g.run("console check", node, "", consoleSecret); strings.Contains(out, "warning") || !strings.Contains(out, "is valid") {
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
func (g *guide) keys(say func(string) (string, error), client []string) {
	g.t.Helper()
	before := strings.Join(client, "")
	made, err := say("honua token create --role viewer")
	if err != nil {
		g.t.Fatal(made)
	}
	id := regexp.MustCompile(`\b[0-9a-f]{16}\b`)
	g.run("console token", 1, before, "ID="+id.FindString(made))
	listed, err := say("honua cluster gossip-key list")
	if err != nil {
		g.t.Fatal(listed)
	}
	old := id.FindString(listed)
	script := strings.SplitAfter(strings.ReplaceAll(g.block("console gossip"), `"`, ""), "\n")
	out, err := say(strings.TrimPrefix(script[0], "$ "))
	if err != nil {
		g.t.Fatal(out)
	}
	listed, err = say(strings.TrimPrefix(script[1], "$ "))
	if err != nil {
		g.t.Fatal(listed)
	}
	fresh := ""
	for _, key := range id.FindAllString(listed, -1) {
		if key != old {
			fresh = key
		}
	}
	for _, line := range script[2:] {
		if out, err := say(strings.NewReplacer("$ ", "", "$NEW", fresh, "$OLD", old).Replace(line)); err != nil {
			g.t.Fatalf("%s%v\n%s", line, err, out)
		}
	}
}
