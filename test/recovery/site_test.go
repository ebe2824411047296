//go:build system && slow

package recovery

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// site is the installation of the manual: a workstation with the cluster directory prod, and machines that `node install`
// has set up. The machine 10.0.0.N is the directory hosts/127.0.1.N, and its node listens on that loopback address.
type site struct {
	t     *testing.T
	shell *pages.Shell
	port  int

	mu sync.Mutex
	// services has the nodes' processes, by the directory of their machine.
	services map[string]*harness.Process
}

// sitePrograms stand in for the programs that reach a machine. They act only below $SITE.
var sitePrograms = map[string]string{
	"sudo":      `exec "$@"`,
	"scp":       `to=${!#}; to=$SITE/hosts/${to%:}; mkdir -p "$to"; cp -Pf "${@:1:$#-1}" "$to"`,
	"systemctl": `curl -sS --fail-with-body -d "verb=$1" --data-urlencode "root=$PWD" "$SUPERVISOR"`,
	"ssh": `[[ $1 != -t ]] || shift
cd -P "$SITE/hosts/$1"
command=$(sed -E "s, (/etc/honua|/var/honua|/usr/local), $PWD\1,g" <<<"${*:2}")
[[ $command != *'node install'* ]] || command+=' --root . && systemctl start honua'
exec bash -ec "$command"`,
}

// newSite installs three nodes with a binary, and waits until they serve. Afterwards the workstation has this build.
func newSite(t *testing.T, binary string) *site {
	t.Helper()
	dir := t.TempDir()
	programs := harness.Programs(t)
	s := &site{t: t, port: harness.TakePorts(t).Base(), services: map[string]*harness.Process{}}
	supervisor := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.systemctl(r.FormValue("verb"), r.FormValue("root")); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	}))
	t.Cleanup(func() {
		supervisor.Close()
		for root, process := range s.services {
			process.Kill()
			log, err := os.ReadFile(root + ".log")
			if err != nil {
				t.Error(err)
			}
			if bytes.Contains(log, []byte(logtext.LostActivation)) {
				t.Errorf("I3: after a procedure of the manual, %s reports a lost decision", filepath.Base(root))
			}
			if t.Failed() {
				t.Logf("%s:\n%s", filepath.Base(root), log[max(0, len(log)-2000):])
			}
		}
	})
	for name, script := range sitePrograms {
		write(t, filepath.Join(programs, name), "#!/bin/bash\nset -eu\n"+script+"\n", 0o755)
	}
	s.shell = &pages.Shell{
		Dir: dir,
		Env: []string{
			"PATH=" + programs + ":" + os.Getenv("PATH"), "HOME=" + dir, "HONUA_CONTEXTS_FILE=" + dir + "/contexts.json",
			"SITE=" + dir, "SUPERVISOR=" + supervisor.URL,
		},
		Places: []string{
			"10.0.0.", "127.0.1.", ":5000", fmt.Sprintf(":%d", s.port+3), "git@github.com:", "file://" + dir + "/",
			"cluster init", "cluster init -e development", // which needs no approvals
		},
	}
	s.run("mkdir bin your-org; ln -s " + binary + " bin/honua; ln -s " + pages.Root(t) + "/deploy")
	s.run("bin/honua init config; ln -s ../config your-org/honua-config.git")
	s.run("git config --global user.name Ada; git config --global user.email ada@example.org")
	s.follow("systemd init", "honua cluster", "bin/honua cluster")
	s.follow("systemd nodes")
	s.run(`ln -sf "$(command -v honua)" bin/honua`)
	s.await("honua status --exit-code")
	s.deploy("Aosta", 1, 2, 3)
	return s
}

// systemctl supports start, stop, restart and kill. Unlike systemd, it never restarts a node on its own.
func (s *site) systemctl(verb, root string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if process := s.services[root]; process != nil && process.Running() {
		switch verb {
		case "start":
			return nil
		case "kill":
			process.Kill()
		default:
			if err := process.Stop(syscall.SIGTERM); err != nil {
				return err
			}
		}
	}
	if verb == "stop" || verb == "kill" {
		return nil
	}
	variables, err := os.ReadFile(root + "/etc/honua/honua.env")
	if err != nil {
		return err
	}
	command := exec.Command(root+"/usr/local/bin/honua", "server", "--config", root+"/etc/honua/appsettings.Production.json")
	command.Env = append(strings.Fields(string(variables)), "PATH="+os.Getenv("PATH"))
	process, err := harness.StartProcess(command, root+".log")
	if err == nil {
		s.services[root] = process
	}
	return err
}

var nodeArgument = regexp.MustCompile(`node\S+=10\.0\.0\.[$\w]+`)

// try runs a command on the workstation. It is an error if it exits with another code, or does not print all the texts.
func (s *site) try(code int, command string, texts ...string) (string, error) {
	out, err := s.shell.Run(s.t, nodeArgument.ReplaceAllString(command, fmt.Sprintf("${0}:%d", s.port)))
	got := 0
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exit.ExitCode()
	} else if err != nil {
		return out, err
	}
	if got != code || !contains(out, texts...) {
		return out, fmt.Errorf("%s: want code %d and %q, got %d:\n%s", command, code, texts, got, cmp.Or(out, "no output"))
	}
	return strings.TrimSpace(out), nil
}

func (s *site) exits(code int, command string, texts ...string) string {
	s.t.Helper()
	out, err := s.try(code, command, texts...)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

func (s *site) run(command string, texts ...string) string {
	s.t.Helper()
	return s.exits(0, command, texts...)
}

func (s *site) await(command string, texts ...string) {
	s.t.Helper()
	harness.Eventually(s.t, harness.StartWithin, func() error {
		_, err := s.try(0, command, texts...)
		return err
	})
}

// commands returns the manual's commands with a mark.
func (s *site) commands(mark string) (commands []string) {
	s.t.Helper()
	for _, block := range pages.Marked(s.t, mark) {
		commands = append(commands, block.Commands()...)
	}
	return commands
}

// command returns the first of them that contains a text.
func (s *site) command(mark, text string) string {
	s.t.Helper()
	for _, command := range s.commands(mark) {
		if strings.Contains(command, text) {
			return command
		}
	}
	s.t.Fatalf("no command marked %s contains %q", mark, text)
	return ""
}

// follow runs the manual's commands with a mark, after replacing pairs of texts.
func (s *site) follow(mark string, pairs ...string) {
	s.t.Helper()
	for _, command := range s.commands(mark) {
		s.run(strings.NewReplacer(pairs...).Replace(command))
	}
}

// update follows "Update a node". The last digit of a machine's number is that of its node.
func (s *site) update(machines ...int) {
	s.t.Helper()
	commands := s.commands("systemd renew")
	s.run(commands[0])
	for _, n := range machines {
		here := strings.NewReplacer("node1", fmt.Sprint("node", n%10), "10.0.0.1", fmt.Sprint("10.0.0.", n))
		s.run(here.Replace(strings.Join(commands[1:], "\n")))
	}
}

func (s *site) rollingRestart() string { return s.command("rolling", "honua cluster rolling-restart") }

// edit changes a JSON file on the workstation with a jq filter.
func (s *site) edit(file, filter string) {
	s.t.Helper()
	s.run(fmt.Sprintf("jq '%s' %s >edited; mv edited %[2]s", filter, file))
}

// renameCity returns the commands that commit a new name for the first city.
func renameCity(name string) string {
	return `sed -i '/"id": 1,/s/"name": "[^"]*"/"name": "` + name + `"/' config/environments/common/data/cities.geojson
git -C config commit -qam ` + name
}

func (s *site) deploy(city string, machines ...int) {
	s.t.Helper()
	s.run(renameCity(city))
	s.await("honua environment sync development")
	s.awaitFeature("cities", city, machines...)
}

func (s *site) awaitFeature(layer, text string, machines ...int) {
	s.t.Helper()
	for _, n := range machines {
		s.await(fmt.Sprintf("curl -sS http://10.0.0.%d:5000/ogc/collections/%s/items/1", n, layer), text)
	}
}

func (s *site) awaitThreeVoters() {
	s.t.Helper()
	s.await("honua cluster status -o json", `"failureTolerance": 1`)
}

// at returns the flag that sends a command to one machine.
func (s *site) at(machine int) string { return fmt.Sprintf(" --address 10.0.0.%d:%d", machine, s.port) }

// needsQuorum is a command that needs a quorum.
const needsQuorum = "honua token create --role viewer --ttl 1h"
