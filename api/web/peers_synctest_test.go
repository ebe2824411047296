package web

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/health/peerreport"
	"github.com/honua-io/honua-gitops/internal/health/readiness"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

type memberNode struct {
	Node
	reports          peerreport.Table
	awaitsVote       bool
	lacksEnvironment bool
}

func (n *memberNode) PeerReports() *peerreport.Table { return &n.reports }
func (n *memberNode) AwaitsVote() bool               { return n.awaitsVote }

func (n *memberNode) Served() *pb.PeerReport {
	own := n.Serving()[0]
	return &pb.PeerReport{
		NodeId: "self", Environment: own.Environment, Epoch: own.Epoch, ActivationIndex: own.Index, LacksEnvironment: n.lacksEnvironment,
	}
}

func memberHealth(t *testing.T, node *memberNode) *Health {
	t.Helper()
	health := NewHealth(node, time.Now)
	if _, err := New(Config{Health: health, Member: node, Metrics: &Metrics{}, Logger: slog.New(slog.DiscardHandler)}); err != nil {
		t.Fatal(err)
	}
	return health
}

func TestCutOffVoterIsUnreadyOnlyWhileItHasEvidence(t *testing.T) {
	base, _ := serving(t)
	synctest.Test(t, func(t *testing.T) {
		node := &memberNode{Node: base, awaitsVote: true}
		h := memberHealth(t, node)
		expect := func(when, query string, want int) {
			t.Helper()
			response := httptest.NewRecorder()
			h.ready(response, httptest.NewRequest(http.MethodGet, "/health/ready"+query, nil))
			if response.Code != want {
				t.Errorf("%s: %d, want %d: %s", when, response.Code, want, response.Body)
			}
		}
		expect("before its first probes", "", 503)
		time.Sleep(time.Hour)
		expect("without its vote", "?for=rollout", 503)

		base.contact.HasQuorum = false
		node.reports.SetContact(peerreport.Contact{Voters: []string{"a", "b", "self"}, Probed: true, LastLeader: time.Now()})
		own := node.Serving()[0]
		for range 5 {
			for _, id := range []string{"a", "b"} {
				node.reports.Add(id, &pb.PeerReport{
					NodeId: id, Ready: true, Environment: own.Environment, Epoch: own.Epoch, ActivationIndex: own.Index + 1,
				})
			}
			expect("within five seconds", "?for=current", 200)
			time.Sleep(time.Second)
		}
		expect("after five seconds", "", 503)
		time.Sleep(5 * time.Second)
		expect("after its peers have died", "", 200)
		expect("after ten seconds without a leader", "?for=current", 503)
	})
}

func TestAnotherEnvironmentCountsOnlyWhileAPeerServesIt(t *testing.T) {
	base, cluster := serving(t)
	waiting := cluster.Environment("production").Waiting[0]
	cluster.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: waiting}}})
	cluster.Stage("production", waiting)
	cluster.Finish("production")
	base.state = cluster.Store().State()
	base.contact.HasQuorum = false
	synctest.Test(t, func(t *testing.T) {
		node := &memberNode{Node: base, lacksEnvironment: true}
		h := memberHealth(t, node)
		node.reports.SetContact(peerreport.Contact{Voters: []string{"a", "b", "self"}, Probed: true})
		peer := node.Served()
		peer.NodeId = "a"
		peer.Ready = true
		peer.LacksEnvironment = false
		node.reports.Add("a", peer)
		document, _ := h.check(look(node), readiness.Ordinary)
		if document.Ready || document.Reasons[0].Code != "not-serving" {
			t.Errorf("beside a peer that serves all environments: %+v", document)
		}
		time.Sleep(peerreport.Expiry)
		if document, _ := h.check(look(node), readiness.Ordinary); !document.Ready || document.Status != degraded {
			t.Errorf("as the last node: %+v", document)
		}
	})
}

func TestNodeAsksItsPeersOnlyBeforeItHasReaders(t *testing.T) {
	base, _ := serving(t)
	synctest.Test(t, func(t *testing.T) {
		node := &memberNode{Node: base}
		first := memberHealth(t, node)
		first.Since(time.Now().Add(-time.Minute))
		if first.Ready() {
			t.Error("after a slow start, the node is ready before its first probes")
		}
		node.reports.SetContact(peerreport.Contact{Probed: true})
		replacement := memberHealth(t, &memberNode{Node: base})
		replacement.Inherit(first)
		if !replacement.Ready() {
			t.Error("the node loses its readers when its server is replaced")
		}
	})
}
