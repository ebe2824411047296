package security

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// workstation installs nodes with `honua node install --root`. Node N is on loopback, below the directory hostN.
type workstation struct {
	t     *testing.T
	dir   string
	shell *pages.Shell
	ports harness.Ports
	nodes map[int]*harness.Process
}

func newWorkstation(t *testing.T) *workstation {
	t.Helper()
	dir := t.TempDir()
	w := &workstation{t: t, dir: dir, ports: harness.TakePorts(t), nodes: map[int]*harness.Process{}}
	w.shell = &pages.Shell{Dir: dir, Env: []string{
		"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH"),
		"HOME=" + dir,
		"HONUA_CONTEXTS_FILE=" + w.path("contexts.json"),
	}}
	w.run("honua init config")
	return w
}

func (w *workstation) path(name string) string { return filepath.Join(w.dir, name) }

func (w *workstation) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// run runs a shell command, which must succeed and print all the texts.
func (w *workstation) run(command string, texts ...string) string {
	w.t.Helper()
	out, err := w.shell.Run(w.t, command)
	w.must(err)
	w.must(containsAll(out, texts))
	return out
}

// fails runs a shell command, which must fail and print all the texts.
func (w *workstation) fails(command string, texts ...string) {
	w.t.Helper()
	out, err := w.shell.Run(w.t, command)
	if err == nil {
		w.t.Fatalf("%s succeeded:\n%s", command, out)
	}
	w.must(containsAll(out, texts))
}

// await repeats a shell command until it prints all the texts.
func (w *workstation) await(command string, texts ...string) {
	w.t.Helper()
	harness.Eventually(w.t, harness.StartWithin, func() error {
		out, _ := w.shell.Run(w.t, command)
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

// endpoint returns a node's host:port at an offset from its gRPC port.
func (w *workstation) endpoint(node, offset int) string {
	return fmt.Sprintf("127.0.0.1:%d", w.ports.Base()+10*node+offset)
}

// specs returns the arguments NAME=HOST:PORT, each after a space.
func (w *workstation) specs(nodes ...int) (text string) {
	for _, node := range nodes {
		text += fmt.Sprintf(" node%d=%s", node, w.endpoint(node, 0))
	}
	return text
}

const initProd = "honua cluster init --dir prod --repository file://$PWD/config -e development"

func installNode(node int) string {
	return fmt.Sprintf("honua node install prod/node%d.tar.gz --root host%[1]d", node)
}

// start runs the command of a node's unit.
func (w *workstation) start(node int) {
	w.t.Helper()
	words := strings.Fields(w.run(fmt.Sprintf("sed -n s/^ExecStart=//p host%d/etc/systemd/system/honua.service", node)))
	w.startCommand(node, exec.Command(words[0], words[1:]...))
}

func (w *workstation) startCommand(node int, command *exec.Cmd) {
	w.t.Helper()
	process, err := harness.StartProcess(command, w.path(fmt.Sprintf("node%d.log", node)))
	w.must(err)
	w.t.Cleanup(process.Kill)
	w.nodes[node] = process
}

// awaitMembers waits until a node sees so many healthy members, and returns the id of its cluster.
func (w *workstation) awaitMembers(node, voters, replicas int) string {
	w.t.Helper()
	var status view.ClusterStatus
	harness.Eventually(w.t, harness.StartWithin, func() error {
		out, err := w.shell.Run(w.t, "honua cluster status -o json --timeout 2s --address "+w.endpoint(node, 0))
		if err != nil {
			return err
		}
		if err := json.Unmarshal([]byte(out), &status); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		healthy := map[bool]int{}
		for _, server := range status.Servers {
			if server.Healthy {
				healthy[server.Voter]++
			}
		}
		if !status.HasQuorum || healthy[true] != voters || healthy[false] != replicas {
			return fmt.Errorf("want %d voters and %d replicas: %s", voters, replicas, out)
		}
		return nil
	})
	return status.ClusterID
}

func (w *workstation) consoleStatusBehindProxy(node int) int {
	w.t.Helper()
	request, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, "http://"+w.endpoint(node, 4)+"/ui/api/session", nil)
	w.must(err)
	request.Header.Set("X-Forwarded-For", "127.0.0.1")
	response, err := http.DefaultClient.Do(request)
	w.must(err)
	defer response.Body.Close()
	return response.StatusCode
}
