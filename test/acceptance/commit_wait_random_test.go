//go:build slow

package acceptance

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// randomHistory is a cluster whose branch gets random commits. Each commit publishes a title and a population, so the test
// can compare the answers about a commit with what readers get.
type randomHistory struct {
	*harness.Cluster
	t      *testing.T
	random *rand.Rand
	server *gitserver.Server
	// `made` lists every commit that was ever on the branch. `contents` caches the results of contentOf.
	made     []string
	contents map[string]string
}

func startRandomHistory(t *testing.T) *randomHistory {
	h := &randomHistory{t: t, random: seed(t), contents: map[string]string{}}
	h.Cluster = harness.Start(t, harness.Options{
		Idle: true, PollSeconds: 3600,
		Policies: map[string]harness.Section{historyEnvironment: {"RequiresApproval": true, "MinimumRiskLevelForApproval": "Low"}},
		RepositoryOf: func(dir string) string {
			if h.server == nil { // all nodes share one Git server, so that it counts the requests of any leader
				h.server = gitserver.New(t, filepath.Dir(dir))
			}
			return h.server.URL + "/" + filepath.Base(dir)
		},
	})
	h.Repo.Write("environments/development/datasources.json", `{"datasources": [{"id": "files", "type": "GeoJSON", "path": "/`+historyData+`"}]}`)
	h.writePlaces(0)
	h.Repo.Commit("Name a data file")
	h.emptyCommits(190)
	for _, n := range h.Nodes {
		n.Start()
	}
	h.Leader()
	return h
}

func (h *randomHistory) pick(choices ...string) string { return choices[h.random.IntN(len(choices))] }

func (h *randomHistory) writePlaces(version int) {
	h.Repo.Write(historyData, fmt.Sprintf(`{"type":"FeatureCollection","features":[{"type":"Feature","id":1,`+
		`"properties":{"name":"Place","population":%d},"geometry":{"type":"Point","coordinates":[8,50]}}]}`, version))
}

func (h *randomHistory) emptyCommits(count int) {
	for range count {
		h.Repo.Git("commit", "-q", "--allow-empty", "-m", fmt.Sprint("Nothing ", h.random.Uint64()))
	}
}

// commits adds a batch of random commits. It chooses among only a few file contents, so that different commits
// often have the same files.
func (h *randomHistory) commits() {
	for range 1 + h.random.IntN(4) {
		switch h.random.IntN(6) {
		case 0:
			h.Repo.SetTitle(historyEnvironment, fmt.Sprint("Title ", h.random.IntN(2)))
			continue
		case 1:
			h.writePlaces(h.random.IntN(2))
		case 2:
			h.Repo.Write("data/unnamed.txt", fmt.Sprint(h.random.Uint64()))
		default:
			h.Repo.Write("README.md", fmt.Sprint(h.random.Uint64()))
		}
		h.Repo.Commit(fmt.Sprint("Change ", h.random.Uint64()))
	}
}

func (h *randomHistory) step(kind string) {
	back := fmt.Sprint("HEAD~", 1+h.random.IntN(5))
	switch kind {
	case "batch":
		h.commits()
	case "long batch":
		h.commits()
		h.emptyCommits(60)
		h.commits()
	case "merge":
		h.Repo.Git("checkout", "-q", "-B", "side", back)
		h.commits()
		h.Repo.Git("checkout", "-q", "main")
		h.Repo.Git("merge", "-q", "--no-ff", "-X", h.pick("ours", "theirs"), "-m", "Merge", "side")
	case "force push":
		h.Repo.Git("reset", "-q", "--hard", back)
		if h.random.IntN(3) > 0 {
			h.commits()
		}
	case "rollback": // the rollback may be refused, if there is no earlier version
		h.CLI("deployment", "rollback", "-e", historyEnvironment, "--reason", "a test")
	case "failover":
		leader := h.Leader()
		leader.Kill()
		h.commits()
		h.Leader()
		leader.Start()
		harness.Eventually(h.t, harness.StartWithin, func() error { return leader.Ready(h.t.Context()) })
	}
}

// settle makes the cluster read the head of the branch, and waits until the cluster is idle. If `decision` is "approve"
// or "reject", settle approves or rejects every deployment that awaits approval.
func (h *randomHistory) settle(decision string) {
	head := h.Repo.Git("rev-parse", "HEAD")
	_, err := h.Client().Environments().SyncEnvironment(h.t.Context(), &pb.SyncEnvironmentRequest{Environment: historyEnvironment})
	if err != nil {
		h.t.Fatal(err)
	}
	harness.Eventually(h.t, harness.DeployWithin, func() error {
		e, err := h.Environment(historyEnvironment)
		if err != nil || e.GetLatestCommit() != head || e.GetOperation() != nil {
			return fmt.Errorf("%.7s is not settled: %v, %w", head, e, err)
		}
		for _, d := range e.GetWaiting() {
			awaits := d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL && !d.GetPlanStale()
			switch {
			case awaits && decision == "approve":
				h.CLI("deployment", "approve", d.GetId(), "--async", "--approver", "Grace")
			case awaits && decision == "reject":
				h.CLI("deployment", "reject", d.GetId(), "--reason", "a test", "--approver", "Grace")
			case awaits || strings.Contains(d.GetWaitingFor(), "on hold"):
				continue
			}
			return fmt.Errorf("%s waits: %s", d.GetId(), d.GetWaitingFor())
		}
		answer := h.ask(h.Nodes[0], e.GetDeployedCommit()+head[:40-len(e.GetDeployedCommit())])
		if len(answer.GetVotersBehind()) > 0 {
			return fmt.Errorf("%v are behind", answer.GetVotersBehind())
		}
		return nil
	})
}

func (h *randomHistory) ask(n *harness.Node, commit string) *pb.WaitForCommitResponse {
	h.t.Helper()
	var answer *pb.WaitForCommitResponse
	harness.Eventually(h.t, harness.StartWithin, func() error {
		conn, err := n.Conn()
		if err != nil {
			return err
		}
		request := &pb.WaitForCommitRequest{Environment: historyEnvironment, Commit: commit, Timeout: durationpb.New(0)}
		answer, err = pb.NewCommitServiceClient(conn).WaitForCommit(h.t.Context(), request)
		return err
	})
	return answer
}

// visibleContent extracts the values that the random commits change, from files or from responses.
func visibleContent(text string) string {
	return regexp.MustCompile(`Title \d`).FindString(text) + regexp.MustCompile(`"population":\d+`).FindString(text)
}

// contentOf returns what a commit would publish.
func (h *randomHistory) contentOf(commit string) string {
	if _, known := h.contents[commit]; !known {
		metadata := "environments/" + historyEnvironment + "/metadata.json"
		h.contents[commit] = visibleContent(h.Repo.Git("grep", "-h", "", commit, "--", metadata, historyData))
	}
	return h.contents[commit]
}

// read returns what a reader gets from node n.
func (h *randomHistory) read(n *harness.Node) string {
	layer := "/environments/" + historyEnvironment + "/ogc/collections/" + h.Repo.Layers(historyEnvironment)[0]
	var bodies []byte
	for _, path := range []string{layer, layer + "/items"} {
		r, err := n.Get(h.t.Context(), path)
		if err != nil || r.Code != http.StatusOK {
			h.t.Fatalf("%s: %d, %v", path, r.Code, err)
		}
		bodies = append(bodies, r.Body...)
	}
	return visibleContent(string(bodies))
}

// check asks node n about each commit that was ever on the branch, and compares the answers with what readers get. The
// node may answer "unknown" only for a commit that is not among the branch's last 200 commits.
func (h *randomHistory) check(n *harness.Node) (states map[pb.CommitState]int) {
	h.t.Helper()
	recent := strings.Fields(h.Repo.Git("rev-list", "-200", "HEAD"))
	for _, commit := range recent {
		if !slices.Contains(h.made, commit) {
			h.made = append(h.made, commit)
		}
	}
	states = map[pb.CommitState]int{}
	content := h.read(n)
	upToDate := content == h.contentOf(recent[0])
	// `reached` has the commits of the branch up to the last one whose content readers get.
	matching := slices.DeleteFunc(slices.Clone(recent), func(commit string) bool { return h.contentOf(commit) != content })
	var reached string
	if len(matching) > 0 {
		reached = h.Repo.Git(append([]string{"rev-list"}, matching...)...)
	}
	visible := h.Repo.Git("rev-list", "--full-history", "HEAD", "--", "environments", historyData)
	for _, commit := range h.made {
		answer := h.ask(n, commit[:12])
		state := answer.GetState()
		states[state]++
		isRecent := slices.Contains(recent, commit)
		if state == pb.CommitState_COMMIT_STATE_UNKNOWN && !isRecent {
			continue
		}
		served := state == pb.CommitState_COMMIT_STATE_SERVED || len(answer.GetVotersBehind()) > 0
		exact := h.contentOf(commit) == content
		headDeployed := answer.GetEnvironment().GetDeployedCommit() == recent[0]
		var problem string
		switch {
		case served && !exact && !strings.Contains(reached, commit):
			problem = "readers get neither its content nor that of a later commit on the branch"
		case !served && exact:
			problem = "readers get its content"
		case !served && isRecent && upToDate && (headDeployed || !strings.Contains(visible, commit)):
			problem = "readers have nothing left to wait for"
		case answer.GetCommit() != commit, state == pb.CommitState_COMMIT_STATE_UNKNOWN, !served && len(answer.GetReasons()) == 0:
			problem = "the answer is incomplete"
		default:
			continue
		}
		h.t.Fatalf("%s serves %s, and says that %.7s is %v %v, but %s\n%s", n.ID, content, commit, state,
			answer.GetReasons(), problem, h.Repo.Git("log", "--graph", "--oneline", "-40"))
	}
	return states
}

func TestWaitForCommitAgreesWithReaders(t *testing.T) {
	t.Parallel()
	h := startRandomHistory(t)
	h.settle("approve")
	steps := []string{"long batch", "long batch", "failover"}
	for range 3 {
		steps = append(steps, "batch", "merge", "force push", "rollback")
	}
	h.random.Shuffle(len(steps), func(i, j int) { steps[i], steps[j] = steps[j], steps[i] })
	for i, kind := range steps {
		decision := h.pick("approve", "approve", "approve", "reject", "leave", "leave")
		h.step(kind)
		h.settle(decision)
		t.Logf("%s, %s: %v", kind, decision, h.check(h.Nodes[i%len(h.Nodes)]))
	}

	requests := func() int {
		return h.server.Requests(gitserver.Advertise) + h.server.Requests(gitserver.List) + h.server.Requests(gitserver.Fetch)
	}
	before := requests()
	term := h.term()
	for _, n := range h.Nodes {
		h.check(n)
	}
	unseen := h.Repo.Commit("Not polled")
	r := h.CLI("environment", "wait", historyEnvironment, "--commit", unseen, "--timeout", time.Second.String()).Expect(t, 3)
	if !strings.Contains(r.Err, "not among the recent ones") {
		t.Errorf("the timeout gives no reason: %s", r.Err)
	}
	if after := requests(); after != before && h.term() == term { // a new leader polls
		t.Errorf("the calls caused %d requests to the Git server", after-before)
	}
}

func (h *randomHistory) term() uint64 {
	status, err := h.Leader().Status(h.t.Context())
	if err != nil {
		h.t.Fatal(err)
	}
	return status.GetTerm()
}
