package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// dev is a running `honua dev`.
type dev struct {
	t       *testing.T
	dir     string
	output  string
	ports   harness.Ports
	process *harness.Process
}

// devNode is a node in nodes.json.
type devNode struct {
	ID          string `json:"id"`
	PID         int    `json:"pid"`
	HTTPAddress string `json:"httpAddress"`
	GRPCAddress string `json:"grpcAddress"`
}

func (d *dev) start(flags ...string) {
	d.t.Helper()
	command := exec.Command(harness.Binary(d.t), append([]string{"dev"}, flags...)...)
	command.Dir = d.dir
	process, err := harness.StartProcess(command, d.output)
	if err != nil {
		d.t.Fatal(err)
	}
	d.process = process
	d.t.Cleanup(process.Kill)
	lives := strings.Count(d.said(), "\nready")
	harness.Eventually(d.t, harness.StartWithin, func() error {
		if strings.Count(d.said(), "\nready") <= lives {
			return fmt.Errorf("not ready:\n%s", d.said())
		}
		return nil
	})
}

// stop sends what Ctrl-C sends. The program has to end without an error, and with all its nodes.
func (d *dev) stop() {
	d.t.Helper()
	nodes := d.nodes()
	if err := d.process.Stop(syscall.SIGINT); err != nil {
		d.t.Errorf("honua dev: %v\n%s", err, d.said())
	}
	for _, n := range nodes {
		if n.PID > 0 && syscall.Kill(n.PID, 0) == nil {
			d.t.Errorf("%s, process %d, was left behind", n.ID, n.PID)
		}
	}
}

func (d *dev) said() string {
	content, err := os.ReadFile(d.output)
	if err != nil && !os.IsNotExist(err) {
		d.t.Error(err)
	}
	return string(content)
}

func (d *dev) nodes() []devNode {
	d.t.Helper()
	var list struct {
		Nodes []devNode `json:"nodes"`
	}
	content, err := os.ReadFile(filepath.Join(d.dir, ".honua-dev", "nodes.json"))
	if err == nil {
		err = json.Unmarshal(content, &list)
	}
	if err != nil || len(list.Nodes) != 3 {
		d.t.Fatalf("nodes.json: %v, %+v", err, list)
	}
	return list.Nodes
}

func (d *dev) cli(args ...string) harness.Result {
	d.t.Helper()
	return harness.CLI(d.t, []string{"127.0.0.1:" + strconv.Itoa(d.ports.Base())}, args...)
}

// overview is the part of `honua status -o json` that scripts read.
type overview struct {
	Cluster struct {
		ClusterID string `json:"clusterId"`
		LeaderID  string `json:"leaderId"`
		Servers   []struct {
			ID      string `json:"id"`
			Leader  bool   `json:"leader"`
			Healthy bool   `json:"healthy"`
		} `json:"servers"`
	} `json:"cluster"`
	Environments []struct {
		Name           string `json:"name"`
		DeployedCommit string `json:"deployedCommit"`
	} `json:"environments"`
}

// checkWhole checks that there are three healthy nodes and one leader, and that each node serves the cities.
func (d *dev) checkWhole() (o overview) {
	d.t.Helper()
	harness.Eventually(d.t, harness.StartWithin, func() error {
		r := d.cli("status", "-o", "json")
		if r.Code != 0 {
			return fmt.Errorf("status: %s%s", r.Out, r.Err)
		}
		o = overview{}
		r.Decode(d.t, &o)
		leaders := 0
		healthy := 0
		for _, s := range o.Cluster.Servers {
			if s.Leader && s.ID == o.Cluster.LeaderID {
				leaders++
			}
			if s.Healthy {
				healthy++
			}
		}
		if len(o.Cluster.Servers) != 3 || leaders != 1 || healthy != 3 {
			return fmt.Errorf("%+v", o.Cluster)
		}
		return d.serve()
	})
	return o
}

func (d *dev) serve() error {
	for _, n := range d.nodes() {
		r, err := harness.Get(d.t.Context(), "http://"+n.HTTPAddress+"/ogc/collections")
		if err != nil || r.Code != http.StatusOK || !strings.Contains(string(r.Body), `"cities"`) {
			return fmt.Errorf("%s: %w, status %d: %s", n.ID, err, r.Code, r.Body)
		}
		r, err = harness.Get(d.t.Context(), "http://"+n.HTTPAddress+"/ogc/collections/cities/items?limit=10")
		if err != nil {
			return err
		}
		var page struct {
			Features []json.RawMessage `json:"features"`
		}
		if err := r.Decode(&page); err != nil || len(page.Features) != 10 {
			return fmt.Errorf("%s: %w, %d features", n.ID, err, len(page.Features))
		}
	}
	return nil
}

// One command makes a cluster in an empty directory. Nodes that die are started again. The program ends with Ctrl-C,
// and continues with the same cluster when it is started again.
func TestDevFromAnEmptyDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	d := &dev{t: t, dir: dir, output: filepath.Join(t.TempDir(), "output"), ports: harness.TakePorts(t)}
	d.start("--base-http", strconv.Itoa(d.ports.HTTP()), "--base-port", strconv.Itoa(d.ports.Base()))
	first := d.checkWhole()
	d.checkRestart()
	d.checkInvitation()
	d.checkCommit()
	before := d.deployments()
	d.stop()

	d.start() // the directory has the other settings
	if again := d.checkWhole(); again.Cluster.ClusterID != first.Cluster.ClusterID || first.Cluster.ClusterID == "" {
		t.Errorf("cluster %q, then %q", first.Cluster.ClusterID, again.Cluster.ClusterID)
	}
	if after := d.deployments(); !slices.Equal(before, after) {
		t.Errorf("deployments %v, after a restart %v", before, after)
	}
	d.stop()
}

func (d *dev) deployments() (ids []string) {
	d.t.Helper()
	var list struct {
		Deployments []deployment `json:"deployments"`
	}
	d.cli("deployment", "list", "-o", "json").Expect(d.t, 0).Decode(d.t, &list)
	for _, one := range list.Deployments {
		ids = append(ids, one.ID+" "+one.State)
	}
	return ids
}

// checkRestart checks that a killed node is started again after three seconds, and that honua dev says so.
func (d *dev) checkRestart() {
	d.t.Helper()
	victim := d.nodes()[1]
	if err := syscall.Kill(victim.PID, syscall.SIGKILL); err != nil {
		d.t.Fatal(err)
	}
	killed := time.Now()
	harness.Eventually(d.t, harness.StartWithin, func() error {
		if pid := d.nodes()[1].PID; pid == victim.PID || pid == 0 {
			return fmt.Errorf("process %d", pid)
		}
		return nil
	})
	if down := time.Since(killed); down < 2900*time.Millisecond {
		d.t.Errorf("it was started again after %s", down)
	}
	harness.Eventually(d.t, harness.StartWithin, func() error {
		said := d.said()
		if !strings.Contains(said, victim.ID+" (process "+strconv.Itoa(victim.PID)+") has died") || !strings.Contains(said, victim.ID+" was started again") {
			return fmt.Errorf("honua dev does not say that %s died and was started again:\n%s", victim.ID, said)
		}
		return nil
	})
	d.checkWhole()
}

// checkInvitation kills the first node while it leads, and runs the commands that the welcome text suggests.
func (d *dev) checkInvitation() {
	d.t.Helper()
	suggested := func(command string) string {
		line := regexp.MustCompile(`honua (` + command + ` .*)`).FindStringSubmatch(d.said())
		if line == nil {
			d.t.Fatalf("honua dev does not suggest %q:\n%s", command, d.said())
		}
		return harness.CLI(d.t, nil, strings.Fields(line[1])...).Expect(d.t, 0).Out
	}
	var led struct{ Term int }
	d.cli("cluster", "transfer-leader", "node1", "-o", "json").Expect(d.t, 0).Decode(d.t, &led)
	d.checkWhole()
	if err := syscall.Kill(d.nodes()[0].PID, syscall.SIGKILL); err != nil {
		d.t.Fatal(err)
	}
	suggested("status")
	announcement := regexp.MustCompile(fmt.Sprintf(`node[23] is the new leader in term %d, .* exited`, led.Term+1))
	harness.Eventually(d.t, harness.StartWithin, func() error {
		if !announcement.MatchString(d.said()) {
			return fmt.Errorf("no line matches %s:\n%s", announcement, d.said())
		}
		return nil
	})
	d.checkWhole() // node1 answers again, but has not seen the change
	change := regexp.MustCompile(fmt.Sprintf(` %d +node1 +node[23] .* exited: `, led.Term+1))
	if out := suggested("cluster status"); len(change.FindAllString(out, -1)) != 1 {
		d.t.Errorf("want one line that matches %s:\n%s", change, out)
	}
}

// checkCommit follows the advice of the welcome text: edit, commit, sync.
func (d *dev) checkCommit() {
	d.t.Helper()
	file := filepath.Join(d.dir, ".honua-dev", "config", "environments", "development", "metadata.json")
	content, err := os.ReadFile(file)
	if err != nil {
		d.t.Fatal(err)
	}
	edited := strings.Replace(string(content), "World Cities", "Cities of the World", 1)
	if err := os.WriteFile(file, []byte(edited), 0o644); err != nil {
		d.t.Fatal(err)
	}
	commit := exec.Command("git", "-c", "user.name=ada", "-c", "user.email=ada@example.com", "commit", "-q", "-a", "-m", "Another title")
	commit.Dir = filepath.Dir(file)
	if out, err := commit.CombinedOutput(); err != nil {
		d.t.Fatalf("%v: %s", err, out)
	}
	d.cli("environment", "sync", development).Expect(d.t, 0)
	for _, n := range d.nodes() {
		harness.Eventually(d.t, harness.DeployWithin, func() error {
			r, err := harness.Get(d.t.Context(), "http://"+n.HTTPAddress+"/ogc/collections/cities")
			if err == nil && !strings.Contains(string(r.Body), "Cities of the World") {
				err = fmt.Errorf("%s answers %s", n.ID, r.Body)
			}
			return err
		})
	}
	if list := d.deployments(); len(list) != 2 {
		d.t.Errorf("deployments after one commit: %v", list)
	}
}

// The demo serves its broken export to no anonymous reader, and prints its URL. A later run without the flag still has it.
func TestDevDemo(t *testing.T) {
	t.Parallel()
	d := &dev{t: t, dir: t.TempDir(), output: filepath.Join(t.TempDir(), "output"), ports: harness.TakePorts(t)}
	d.start("--demo", "-e", "production,development", "--base-http", strconv.Itoa(d.ports.HTTP()), "--base-port", strconv.Itoa(d.ports.Base()))
	site := "http://" + d.nodes()[0].HTTPAddress
	misplaced := func(base string) int {
		var page struct{ NumberMatched int }
		r, err := harness.Get(t.Context(), site+base+"/collections/cities/items?bbox=-1,-1,1,1")
		if err != nil || r.Decode(&page) != nil {
			t.Fatalf("%v: %s", err, r.Body)
		}
		if r.Header.Get("Access-Control-Allow-Origin") == "*" {
			t.Errorf("any web page can read %s", base)
		}
		return page.NumberMatched
	}
	before := d.deployments()
	at := slices.IndexFunc(before, func(line string) bool { return strings.HasSuffix(line, " AwaitingApproval") })
	if at < 0 || misplaced("/ogc") != 0 {
		t.Fatalf("%v\n%s", before, d.said())
	}
	r, err := harness.Get(t.Context(), site+"/environments/development/ogc/collections/cities/items")
	if err != nil || r.Code == http.StatusOK {
		t.Errorf("development serves the broken export to anonymous readers: %v", err)
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !strings.Contains(d.said(), "went live with risk High, which the policy of development allows") {
			return errors.New("honua dev does not warn of the deployment to development")
		}
		return nil
	})
	id, _, _ := strings.Cut(before[at], " ")
	plan := d.cli("deployment", "plan", "-e", "production").Expect(t, 0).Out
	for _, want := range []string{"Risk Level: High", "(outliers)", "(garbled-text)"} {
		if !strings.Contains(plan, want) {
			t.Errorf("the plan lacks %q:\n%s", want, plan)
		}
	}
	d.stop()

	d.start()
	if after := d.deployments(); !slices.Equal(before, after) || strings.Count(d.said(), site+"/ui/deployments/"+id+"\n") != 2 {
		t.Errorf("deployments %v, after a restart %v\n%s", before, after, d.said())
	}
	d.cli("deployment", "approve", id).Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if n := misplaced("/ogc"); n != 5 {
			return fmt.Errorf("production has %d cities at 0,0", n)
		}
		return nil
	})
	d.stop()

	repository := filepath.Join(d.dir, ".honua-dev", "config")
	file := filepath.Join(repository, "environments", "common", "data", "cities.geojson")
	content, err := os.ReadFile(file)
	if err == nil {
		err = os.WriteFile(file, []byte(strings.Replace(string(content), `"Tokyo"`, "null", 1)), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	if r := d.cli("validate", repository).Expect(t, 1); !strings.Contains(r.Out+r.Err, "Every city has a name") {
		t.Errorf("the example's check does not fail: %s%s", r.Out, r.Err)
	}
}
