//go:build slow

package security

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A call is authorised by a state at least as new as the one that answers it, and a joining node accepts no stored token
// until it has caught up. A node is held before each entry of its log in turn. It gets a request for every method and route,
// with an admin's token that the log revokes, and then catches up while the slower requests still wait.
func TestRevokedTokenGetsNothingAtAnyPointOfAReplay(t *testing.T) {
	t.Parallel()
	program := harness.Build(t, "-tags", "chaos")
	for name, joins := range map[string]bool{"a joining node": true, "a restarted node": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := startReplay(t, program, joins)
			waited := 0
			for next := uint64(1); next <= r.lastIndex; {
				held := r.holdBefore(next)
				outcomes := r.sendAll(r.node, r.revoked, r.release)
				for _, o := range outcomes {
					r.judge(held, o)
					if o.waited {
						waited++
					}
				}
				r.node.Kill()
				next = held + 1
			}
			if waited == 0 {
				t.Error("no request waited for the node to catch up")
			}
			r.checkNoEffect()
		})
	}
}

// replay is a leader, and a read replica that has missed the revocation of a token and the changes after it.
type replay struct {
	*harness.Cluster
	t     *testing.T
	node  *harness.Node
	joins bool
	// holdFile has the index before which the node stops applying its log.
	holdFile string
	// stopped has the files in which the node had recorded its tokens and versions when it was stopped.
	stopped map[string][]byte

	revoked              string
	revokedAt, lastIndex uint64
	// early is what the token could read before its revocation, and late what exists only since then.
	early, late []string
	// commit and draft are the newest ones. The draft awaits approval.
	commit, draft string
	// public has the requests that succeed with a token that was never issued.
	public map[string]bool
	// failed has the failures so far, because most would repeat at each entry.
	failed       map[string]bool
	gossipKeys   string
	testMessages atomic.Int32
}

func startReplay(t *testing.T, program string, joins bool) *replay {
	t.Helper()
	r := &replay{
		t: t, joins: joins, holdFile: filepath.Join(t.TempDir(), "hold"),
		stopped: map[string][]byte{}, public: map[string]bool{}, failed: map[string]bool{},
	}
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { r.testMessages.Add(1) }))
	t.Cleanup(hook.Close)
	hookFile := filepath.Join(t.TempDir(), "hook")
	r.must(os.WriteFile(hookFile, []byte(hook.URL), 0o600))
	r.Cluster = harness.Start(t, harness.Options{
		Nodes: 1, Secure: true, Idle: true, Program: program,
		Policies: map[string]harness.Section{development: {"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			onlyTests := []string{"captured"} // nothing is captured
			settings["Notifications"] = harness.Section{"hook": harness.Section{"Type": "webhook", "Url": "${file:" + hookFile + "}", "Events": onlyTests}}
		},
		Launch: func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
			if n == r.node {
				command.Env = append(command.Environ(), "HONUA_FAILPOINT_FILE="+r.holdFile)
			}
			return command
		},
	})
	r.StopReader("a node is held in its replay")
	first := r.publish("early_text")
	r.Nodes[0].Start()
	r.AwaitServed(development, first)
	var id string
	id, r.revoked = createToken(t, r.Cluster, "admin")
	r.early = []string{"early_text", "somebody"}

	r.node = r.NewReplica(0, func(settings harness.Section) { settings["Cluster"].(harness.Section)["Ephemeral"] = false })
	r.node.Start()
	r.node.AwaitReady()
	r.node.Stop()
	for _, name := range []string{"credentials.json", "journal.jsonl", "standing.json"} {
		content, err := os.ReadFile(filepath.Join(r.dataDirectory(), name))
		r.must(err)
		r.stopped[name] = content
	}

	var revocation struct{ AppliedIndex uint64 }
	r.CLI("token", "revoke", id, "--reason", "late_text", "-o", "json").Expect(t, 0).Decode(t, &revocation)
	r.revokedAt = revocation.AppliedIndex
	served := r.publish("late_text")
	r.AwaitServed(development, served)
	r.CLI("environment", "pause", development, "--reason", "late_text").Expect(t, 0)
	r.commit = r.publish("late_text of a draft")
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := r.Environment(development)
		if len(e.GetWaiting()) == 0 {
			return fmt.Errorf("nothing waits in %v: %v", e, err)
		}
		r.draft = e.GetWaiting()[0].GetId()
		return nil
	})
	r.late = []string{"late_text", served[:7], r.commit[:7]}
	r.lastIndex = r.ReplicatedState().Index()
	r.gossipKeys = r.leadersGossipKeys()
	r.calibrate()
	return r
}

func (r *replay) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *replay) dataDirectory() string { return filepath.Join(r.node.Dir, "cluster") }

// publish commits a private layer with a text in its title and its data.
func (r *replay) publish(text string) string {
	r.Repo.Write("environments/common/data/staff.geojson", `{"type":"FeatureCollection","features":[
		{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,2]},"properties":{"name":"`+text+`"}}]}`)
	r.Repo.Write("environments/development/datasources.json", `{"datasources":[{"id":"staff","type":"GeoJSON","path":"data/staff.geojson"}]}`)
	r.Repo.Write("environments/development/metadata.json", `{"services":[{"id":"staff","title":"Staff","access":"private","layers":[
		{"id":"people","title":"`+text+`","datasource":"staff","geometryType":"Point","srid":4326}]}]}`)
	return r.Repo.Commit("Publish " + text)
}

// calibrate learns from the leader which requests are public, and checks that a valid token finds the late texts.
func (r *replay) calibrate() {
	unknown := r.revoked[:len(r.revoked)-8] + "AAAAAAAA"
	for _, o := range r.sendAll(r.Nodes[0], unknown, func() {}) {
		r.public[o.request] = o.succeeded
		if found := o.find(r.late); found != "" {
			r.t.Fatalf("%s shows %s to everybody", o.request, found)
		}
	}
	_, valid := createToken(r.t, r.Cluster, "admin")
	client := newNodeClient(r.t, r.Cluster, r.Nodes[0])
	for _, line := range []string{"GET /ogc/collections/people/items", "GET /ui/api/layers", "POST /ui/api/AuditService/ListAuditRecords"} {
		response, err := client.send(r.t.Context(), valid, line, "")
		r.must(err)
		if text := readResponse(response); !strings.Contains(text, "late_text") {
			r.t.Fatalf("a valid token does not find the late text in %s: %s", line, text)
		}
	}
}

// holdBefore starts the node, and returns the index of the first entry that it does not apply. A restarted node begins as if
// it had stored the newer entries, and crashed before it applied them.
func (r *replay) holdBefore(index uint64) (held uint64) {
	r.must(os.RemoveAll(r.holdFile + ".reached"))
	r.must(os.WriteFile(r.holdFile, strconv.AppendUint(nil, index, 10), 0o600))
	// Delete the state files of the previous round. They are newer than this index, and a support bundle would include them.
	r.must(os.RemoveAll(filepath.Dir(r.node.StateFile(development))))
	if r.joins {
		r.must(os.RemoveAll(r.dataDirectory()))
	} else {
		for name, content := range r.stopped {
			r.must(os.WriteFile(filepath.Join(r.dataDirectory(), name), content, 0o600))
		}
	}
	r.node.Start()
	harness.Eventually(r.t, harness.StartWithin, func() error {
		content, _ := os.ReadFile(r.holdFile + ".reached") // the parser refuses no content
		var err error
		held, err = strconv.ParseUint(string(content), 10, 64)
		return err
	})
	_, err := r.node.Get(r.t.Context(), "/ogc/collections") // a starting node holds such requests for a while
	r.must(err)
	return held
}

func (r *replay) release() { r.must(os.Remove(r.holdFile)) }

// judge checks the outcome of a request that began while the node had applied the entries before an index.
func (r *replay) judge(held uint64, o outcome) {
	fail := func(what string) {
		if !r.failed[o.request+what] {
			r.t.Errorf("before entry %d, with the revocation at %d, %s %s: %.300s", held, r.revokedAt, o.request, what, o.text)
		}
		r.failed[o.request+what] = true
	}
	if found := o.find(r.late); found != "" {
		fail("shows " + found + ", which is newer than the revocation")
	}
	// A restarted node may answer from the state that it had, in which the token is valid.
	mayRead := !r.joins && held <= r.revokedAt
	if found := o.find(r.early); found != "" && !mayRead {
		fail("shows " + found)
	}
	if o.succeeded && !r.public[o.request] && (o.changes || !mayRead) {
		fail("succeeds")
	}
	// Just before the revocation, only the token may stand in the way of a change. Otherwise the request is too weak.
	refused := o.code == codes.Unauthenticated || o.code == codes.PermissionDenied || o.code == codes.Unimplemented
	// A joining node waits only briefly for a current state in which to look the token up.
	unchecked := r.joins && strings.Contains(o.text, admin.ErrUnverifiable.Error())
	if o.changes && o.overGRPC && held == r.revokedAt && !refused && !unchecked {
		fail("does not fail because of the token")
	}
}

func (r *replay) leadersGossipKeys() string {
	var listed gossipKeys
	r.CLI("cluster", "gossip-key", "list", "-o", "json").Decode(r.t, &listed)
	for _, n := range listed.Nodes {
		if n.Node == r.Nodes[0].ID {
			return fmt.Sprint(n.Keys)
		}
	}
	r.t.Fatalf("the leader has no keys in %+v", listed)
	return ""
}

// checkNoEffect looks for what a refused change may have done before it was refused.
func (r *replay) checkNoEffect() {
	if now := r.leadersGossipKeys(); now != r.gossipKeys {
		r.t.Errorf("the gossip keys were %s, and are %s", r.gossipKeys, now)
	}
	if count := r.testMessages.Load(); count > 0 {
		r.t.Errorf("%d test messages were sent", count)
	}
	for record := range r.ReplicatedState().Audit(1) {
		if record.Actor == "somebody" && !strings.Contains(record.Action, "denied") {
			r.t.Errorf("the revoked token has done %s", record.Action)
		}
	}
}
