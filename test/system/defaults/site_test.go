//go:build system

package defaults

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

// site is a team's repository, database and server, set up as the guides say.
type site struct {
	t        *testing.T
	dir      string
	shell    *pages.Shell
	database *postgres.Server
	port     int
	node     *harness.Process
	installs int
}

// newSite sets a site up with a build of honua.
func newSite(t *testing.T, binary string) *site {
	s := &site{t: t, dir: t.TempDir(), database: postgres.ForTest(t), port: harness.TakePorts(t).Base()}
	s.must(os.Mkdir(s.path("bin"), 0o700))
	s.must(os.Mkdir(s.path("config"), 0o700))
	s.use(binary)
	s.shell = &pages.Shell{Dir: s.path("config"), Env: []string{
		"PATH=" + s.path("bin") + ":" + os.Getenv("PATH"), "HOME=" + s.dir, "HONUA_CONTEXTS_FILE=" + s.path("contexts.json"),
		"GIT_AUTHOR_NAME=editor", "GIT_AUTHOR_EMAIL=editor@example.org", "GIT_COMMITTER_NAME=editor", "GIT_COMMITTER_EMAIL=editor@example.org",
	}}
	s.run("honua init .")
	s.run(fmt.Sprintf("honua cluster init --dir ../prod --repository file://$PWD -e production,staging,development"+
		" --public-url https://gis.example.org/geo --trusted-proxy 127.0.0.1 node1=127.0.0.1:%d", s.port))
	s.install("")
	return s
}

func (s *site) path(name string) string { return filepath.Join(s.dir, name) }

// httpAddress is where readers reach the node without a proxy.
func (s *site) httpAddress() string { return fmt.Sprintf("127.0.0.1:%d", s.port+3) }

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// use makes a build the one that commands and later starts of the node run.
func (s *site) use(binary string) {
	_ = os.Remove(s.path("bin/honua")) // there is none at first
	s.must(os.Symlink(binary, s.path("bin/honua")))
}

// install installs the node on an empty machine, and starts it.
func (s *site) install(flags string) {
	s.installs++
	s.run(fmt.Sprintf("honua node install ../prod/node1.tar.gz --root ../host%d --new-cluster %s", s.installs, flags))
	s.start()
}

func (s *site) start() {
	settings := s.path(fmt.Sprintf("host%d/etc/honua/appsettings.Production.json", s.installs))
	node, err := harness.StartProcess(exec.Command(s.path("bin/honua"), "server", "--config", settings), s.path("node.log"))
	s.must(err)
	s.t.Cleanup(node.Kill)
	s.node = node
	s.await("honua environment list", "production")
}

func (s *site) stop() { s.must(s.node.Stop(syscall.SIGTERM)) }

// run runs a shell command, which must succeed and print all the texts.
func (s *site) run(command string, texts ...string) string {
	s.t.Helper()
	out, err := s.shell.Run(s.t, command)
	s.must(err)
	s.must(containsAll(out, texts))
	return out
}

// fails runs a shell command, which must fail and print all the texts.
func (s *site) fails(command string, texts ...string) {
	s.t.Helper()
	out, err := s.shell.Run(s.t, command)
	if err == nil {
		s.t.Fatalf("%s succeeded:\n%s", command, out)
	}
	s.must(containsAll(out, texts))
}

// await repeats a shell command until it prints all the texts.
func (s *site) await(command string, texts ...string) {
	s.t.Helper()
	harness.Eventually(s.t, harness.StartWithin, func() error {
		out, _ := s.shell.Run(s.t, command)
		return containsAll(out, texts)
	})
}

func containsAll(out string, texts []string) error {
	for _, text := range texts {
		if !strings.Contains(out, text) {
			return fmt.Errorf("%q is missing in:\n%s", text, out)
		}
	}
	return nil
}

func (s *site) write(name, content string) {
	file := filepath.Join(s.path("config"), name)
	s.must(os.MkdirAll(filepath.Dir(file), 0o700))
	s.must(os.WriteFile(file, []byte(content), 0o600))
}

func (s *site) sql(statement string) {
	s.t.Helper()
	s.must(s.database.Run(s.t.Context(), "postgres", statement))
}

func (s *site) commit() { s.run("git add -A && git commit -q --allow-empty -m Publish") }

// deploy takes the head to an environment, and approves it with all its reasons if it has any.
func (s *site) deploy(environment string) {
	s.t.Helper()
	s.run(fmt.Sprintf(`honua environment sync %[1]s --exit-code || honua deployment approve -e %[1]s --commit "$(git rev-parse HEAD)" \
		$(honua deployment show -e %[1]s -o json | jq -r '.review[] | "--accept=" + .key')`, environment))
}

// publish commits the working tree, and deploys it to production.
func (s *site) publish() {
	s.t.Helper()
	s.commit()
	s.deploy("production")
}
