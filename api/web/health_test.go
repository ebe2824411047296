package web

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestHealthDocuments(t *testing.T) {
	node, _ := serving(t)
	server, _ := newTestServer(t, node, after(5*time.Second))
	for path, file := range map[string]string{
		"/health/live": "live.json", "/health/ready": "ready.json", "/health/gitops": "gitops.json",
	} {
		answer := request(server, http.MethodGet, path)
		status200(t, answer)
		if kind := answer.Header().Get("Content-Type"); kind != "application/json" {
			t.Errorf("%s is %s", path, kind)
		}
		if stale := answer.Header().Get(staleHeader); stale != "" {
			t.Errorf("%s is stale: %s", path, stale)
		}
		golden(t, file, answer.Body.Bytes())
	}
}

// Losing the leader or the repository never makes a node that serves unready (I14).
func TestReadiness(t *testing.T) {
	tests := []struct {
		name  string
		alter func(*testNode, *admintest.Node)
		at    time.Duration
		code  int
		stale string
		words string
	}{
		{"all is well", func(*testNode, *admintest.Node) {}, time.Second, 200, "", `"ready":true`},
		{"no leader", func(n *testNode, _ *admintest.Node) { n.contact.LeaderID = "" }, time.Second, 200, "no-leader", "until a majority of the voters"},
		{"no quorum", func(n *testNode, _ *admintest.Node) { n.contact.HasQuorum = false }, time.Second, 200, "no-leader", "until a majority of the voters"},
		{"no repository", func(n *testNode, c *admintest.Node) {
			poll(c, "connection refused")
			n.state = c.Store().State()
		}, time.Second, 200, "git-unavailable", "connection refused"},
		{"nobody polls", func(*testNode, *admintest.Node) {}, time.Hour, 200, "not-polled", "the last successful poll was at"},
		{"behind", func(n *testNode, c *admintest.Node) {
			c.Deploy("hills")
			n.state = c.Store().State()
		}, time.Second, 200, "behind", "serves activation 1, the newest is 2"},
		{"its disk hangs", func(n *testNode, _ *admintest.Node) { n.contact.Writing = 3 * time.Second }, time.Second, 200, "disk-hangs", "its disk hangs"},
		{"its disk is slow", func(n *testNode, _ *admintest.Node) { n.contact.Fsync = 121 * time.Millisecond },
			time.Second, 200, "", `"warnings":[{"code":"disk-slow","message":"its disk is slow: an fsync takes 120ms`},
		{"no leader on a slow disk", func(n *testNode, _ *admintest.Node) {
			n.contact.LeaderID = ""
			n.contact.Fsync = time.Second
		}, time.Second, 200, "no-leader", "slow or hung disk of this node"},
		{"catching up", func(n *testNode, _ *admintest.Node) { n.contact.CaughtUp = false }, time.Second, 200, "catching-up", "catching up with the Raft log"},
		{"from disk, before raft is up", func(n *testNode, _ *admintest.Node) {
			n.state = fsm.New()
			n.contact = Contact{NodeID: "n1"}
		}, time.Second, 200, "no-leader", `"ready":true`},
		{"a backup that failed", func(n *testNode, _ *admintest.Node) {
			n.contact.Backups = []Backups{{Directory: "/backups", Interval: time.Hour, Err: errors.New("no space left on device")}}
		}, time.Second, 200, "", `"warnings":[{"code":"backup-failed","message":"the newest scheduled backup to /backups failed: no space left on device; there is none yet"`},
		{"an upload that failed", func(n *testNode, _ *admintest.Node) {
			n.contact.Backups = []Backups{{Directory: "/backups"}, {Directory: "s3://gis/", Upload: true, Err: errors.New("Access Denied")}}
		}, time.Second, 200, "", `"warnings":[{"code":"backup-upload-failed","message":"scheduled backups do not reach s3://gis/: Access Denied; there is none yet"`},
		{"no backup for long", func(n *testNode, _ *admintest.Node) {
			n.contact.Backups = []Backups{{Directory: "/backups", Interval: time.Hour, LastSuccess: admintest.Epoch.Add(-3 * time.Hour)}}
		}, time.Second, 200, "", `"status":"Degraded"`},
		{"no room for all backups", func(n *testNode, _ *admintest.Node) {
			n.contact.Backups = []Backups{{Directory: "/backups", Interval: time.Hour, Kept: 5, Keep: 28, LimitedByDisk: true}}
		}, time.Second, 200, "", `"warnings":[{"code":"backup-space","message":"only 5 of 28 backups are kept in /backups`},
		{"a backup in time", func(n *testNode, _ *admintest.Node) {
			n.contact.Backups = []Backups{{Directory: "/backups", Interval: time.Hour, LastSuccess: admintest.Epoch.Add(-time.Hour)}}
		}, time.Second, 200, "", `"warnings":[]`},
		{"a disk that takes no writes", func(n *testNode, _ *admintest.Node) { n.contact.Aside = errors.New("no space left on device") },
			time.Second, 200, "disk-not-writable", "but takes no part in the cluster: no space left on device"},
		{"a certificate that ends", func(n *testNode, _ *admintest.Node) {
			n.contact.Certificates = []string{"the certificate f expires at t"}
		},
			time.Second, 200, "", `"warnings":[{"code":"certificate-expires","message":"the certificate f expires at t"`},
		{"unusable certificate files", func(n *testNode, _ *admintest.Node) { n.contact.UnusableCertificates = []string{"wrong key"} },
			time.Second, 200, "", `"warnings":[{"code":"certificate-unusable","message":"wrong key"`},
		{"a node that waits", func(n *testNode, _ *admintest.Node) { n.contact.WaitsFor = "start node2" },
			time.Second, 200, "", `"warnings":[{"code":"node-waiting","message":"start node2"`},
		{"a file that cannot be written", func(n *testNode, _ *admintest.Node) { n.contact.Unwritten = "write f: no space left on device" },
			time.Second, 200, "", `"warnings":[{"code":"file-not-written","message":"a state or approval file cannot be written: write f: no space left on device"`},
		{"another settings file", func(n *testNode, _ *admintest.Node) { n.contact.DifferingSettings = []string{"GitOps.DryRun"} },
			time.Second, 200, "", `"warnings":[{"code":"settings-differ","message":"its settings file differs from what is in force in GitOps.DryRun"`},
		{"a settings file that was overruled", func(n *testNode, _ *admintest.Node) {
			n.contact.DifferingSettings = []string{"GitOps.DryRun"}
			n.contact.Overruled = true
		}, time.Second, 200, "", `"warnings":[{"code":"settings-overruled"`},
		{"the remedy for an overruled settings file", func(n *testNode, _ *admintest.Node) {
			n.contact.DifferingSettings = []string{"GitOps.DryRun"}
			n.contact.Overruled = true
		}, time.Second, 200, "", "restart the node"},
		{"paused and held", func(n *testNode, c *admintest.Node) {
			c.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "development", Reason: "census"}}})
			n.state = c.Store().State()
		}, time.Second, 200, "", `"waiting":[{"code":"paused","message":"environment development: paused by `},
		{"all environments are paused", func(n *testNode, c *admintest.Node) {
			c.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "census"}}})
			n.state = c.Store().State()
		}, time.Second, 200, "", `"waiting":[{"code":"paused","message":"all environments are paused by `},
		{"not built yet", func(n *testNode, _ *admintest.Node) { n.serving = nil }, time.Second, 503, "", "activation 1 is not served by this node yet"},
		{"halted", func(n *testNode, _ *admintest.Node) { n.contact.Halted = errors.New("entry 7") }, time.Second, 503, "halted", "entry 7"},
		{"a new cluster", func(n *testNode, _ *admintest.Node) {
			n.state = admintest.New(t).Store().State()
			n.serving = nil
		}, time.Second, 503, "", "no configuration has been activated"},
		{"an empty node", func(n *testNode, _ *admintest.Node) {
			n.state = fsm.New()
			n.serving = nil
			n.contact = Contact{NodeID: "n1"}
		}, time.Second, 503, "no-leader", "this node serves nothing"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			node, cluster := serving(t)
			tt.alter(node, cluster)
			server, _ := newTestServer(t, node, after(tt.at))
			answer := request(server, http.MethodGet, "/health/ready")
			if answer.Code != tt.code || answer.Header().Get(staleHeader) != tt.stale {
				t.Errorf("%d, stale %q", answer.Code, answer.Header().Get(staleHeader))
			}
			if !strings.Contains(answer.Body.String(), tt.words) {
				t.Errorf("%s does not say %q", answer.Body, tt.words)
			}
			if live := request(server, http.MethodGet, "/health/live"); live.Code != 200 {
				t.Errorf("live: %d", live.Code)
			}
		})
	}
}

// The advice for a failed poll follows from its code, and so gives away a part of the reason.
func TestHiddenPollErrorGetsGeneralAdvice(t *testing.T) {
	failed := environmentView{name: "development", pollError: "no space", pollErrorCode: "mirror_storage"}
	v := view{contact: leading(), environments: []environmentView{failed}}
	if got := v.stale(failed, admintest.Epoch); len(got) != 1 || !strings.Contains(got[0].Remedy, "free space") {
		t.Errorf("with reasons: %v", got)
	}
	v.hideReasons()
	got := v.stale(v.environments[0], admintest.Epoch)
	if len(got) != 1 || !strings.HasPrefix(got[0].Message, "the repository cannot be read: `honua status` says why") {
		t.Errorf("without reasons: %v", got)
	}
}

// A rollout waits for a leader during the first minute of a node. What others ask is answered as before, and so is the
// rollout later, or after the node was in contact once.
func TestReadyForRollout(t *testing.T) {
	node, _ := serving(t)
	health := func(leader, caughtUp bool, age time.Duration, path string) int {
		node.contact.HasQuorum = leader
		node.contact.CaughtUp = caughtUp
		h := NewHealth(node, time.Now)
		h.Since(time.Now().Add(-age))
		answer := httptest.NewRecorder()
		h.ready(answer, httptest.NewRequest(http.MethodGet, path, nil))
		return answer.Code
	}
	const rollout = "/health/ready?for=rollout"
	for name, codes := range map[string][2]int{
		"a start without a leader":            {health(false, false, time.Second, rollout), 503},
		"the same, for requests":              {health(false, false, time.Second, "/health/ready"), 200},
		"a start with a leader":               {health(true, false, time.Second, rollout), 200},
		"a leader that was lost":              {health(false, true, time.Second, rollout), 200},
		"more than a minute without a leader": {health(false, false, 61*time.Second, rollout), 200},
	} {
		if codes[0] != codes[1] {
			t.Errorf("%s: %d, not %d", name, codes[0], codes[1])
		}
	}
}

func TestGitopsHealth(t *testing.T) {
	const (
		h = healthy
		d = degraded
		u = unhealthy
	)
	tests := []struct {
		name                       string
		alter                      func(*testNode, *admintest.Node)
		at                         time.Duration
		watcher, repository, store status
	}{
		{"all is well", func(*testNode, *admintest.Node) {}, time.Second, h, h, h},
		{"no leader", func(n *testNode, _ *admintest.Node) { n.contact.LeaderID = "" }, time.Second, d, h, d},
		{"catching up", func(n *testNode, _ *admintest.Node) { n.contact.CaughtUp = false }, time.Second, h, h, d},
		{"halted", func(n *testNode, _ *admintest.Node) { n.contact.Halted = errors.New("entry 7") }, time.Second, h, h, u},
		{"no poll for three intervals", func(*testNode, *admintest.Node) {}, 91 * time.Second, d, h, h},
		{"the next poll is overdue", func(*testNode, *admintest.Node) {}, 3 * time.Minute, u, h, h},
		{"the last poll failed", func(n *testNode, c *admintest.Node) { poll(c, "gone"); n.state = c.Store().State() }, 10 * time.Second, h, d, h},
		{"polls fail for long", func(n *testNode, c *admintest.Node) { poll(c, "gone"); n.state = c.Store().State() }, 11 * time.Minute, u, u, h},
		{"never polled", func(n *testNode, _ *admintest.Node) { n.state = admintest.New(t).Store().State() }, time.Second, d, h, h},
		{"never polled with success", func(n *testNode, _ *admintest.Node) {
			c := admintest.New(t)
			poll(c, "refused")
			n.state = c.Store().State()
		}, time.Second, d, u, h},
		{"not initialised", func(n *testNode, _ *admintest.Node) { n.state = fsm.New() }, time.Second, d, h, d},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			node, cluster := serving(t)
			tt.alter(node, cluster)
			server, _ := newTestServer(t, node, after(tt.at))
			answer := request(server, http.MethodGet, "/health/gitops")
			var got struct {
				Status     string
				Components map[string]string
			}
			if err := json.Unmarshal(answer.Body.Bytes(), &got); err != nil {
				t.Fatal(err)
			}
			for name, want := range map[string]status{"GitWatcher": tt.watcher, "GitRepository": tt.repository, "DeploymentStateStore": tt.store} {
				if got.Components[name] != want.String() {
					t.Errorf("%s is %s, want %s", name, got.Components[name], want)
				}
			}
			worst := max(tt.watcher, tt.repository, tt.store)
			if got.Status != worst.String() || answer.Code != codeOf(worst) {
				t.Errorf("%s with %d, want %s", got.Status, answer.Code, worst)
			}
		})
	}
}

// The value for the header of features equals that of /health/ready, with a short delay.
func TestStaleFollows(t *testing.T) {
	node, _ := serving(t)
	now := admintest.Epoch.Add(time.Second)
	health := NewHealth(node, func() time.Time { return now })
	if got := health.Stale("development"); got != "" {
		t.Errorf("stale %q", got)
	}
	node.contact.LeaderID = ""
	now = now.Add(staleFor + time.Millisecond)
	if got := health.Stale("development"); got != "no-leader" {
		t.Errorf("stale %q", got)
	}
	if got := health.Stale("unheard-of"); got != "" {
		t.Errorf("stale %q", got)
	}
}
