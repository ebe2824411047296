package web

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
)

func TestEmptyOKPassesOnlyANodeThatKnowsItsClusterIsEmpty(t *testing.T) {
	for name, test := range map[string]struct {
		alter func(*testNode, *admintest.Node)
		code  int
		words string
	}{
		"awaiting approval": {func(*testNode, *admintest.Node) {}, 200, `"reasons":[],"warnings":[{"code":"nothing-activated"`},
		"a read replica":    {func(n *testNode, _ *admintest.Node) { n.contact.Replica = &Replica{} }, 200, `"status":"Degraded"`},
		"Git is down": {func(n *testNode, c *admintest.Node) {
			poll(c, "connection refused")
			n.state = c.Store().State()
		}, 200, "connection refused"},
		"another environment is active": {func(n *testNode, c *admintest.Node) {
			c.Deploy("roads")
			n.state = c.Store().State()
		}, 503, "not-serving"},
		"no leader":   {func(n *testNode, _ *admintest.Node) { n.contact.LeaderID = "" }, 503, "no-leader"},
		"catching up": {func(n *testNode, _ *admintest.Node) { n.contact.CaughtUp = false }, 503, "catching-up"},
		"removed":     {func(n *testNode, _ *admintest.Node) { n.contact.Removed = true }, 503, "removed"},
		"no state":    {func(n *testNode, _ *admintest.Node) { n.state = fsm.New() }, 503, "nothing-activated"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := admintest.New(t)
			poll(cluster, "")
			cluster.Create("production", "rivers")
			node := &testNode{state: cluster.Store().State(), contact: leading()}
			test.alter(node, cluster)
			server, _ := newTestServer(t, node, after(time.Second))
			for _, query := range []string{"?emptyok=true", "?for=rollout&emptyok=true"} {
				response := request(server, http.MethodGet, "/health/ready"+query)
				if response.Code != test.code || !strings.Contains(response.Body.String(), test.words) {
					t.Errorf("%s: want %d with %s, got %d: %s", query, test.code, test.words, response.Code, response.Body)
				}
			}
			for _, query := range []string{"", "?for=rollout", "?emptyok=false"} {
				if code := request(server, http.MethodGet, "/health/ready"+query).Code; code != http.StatusServiceUnavailable {
					t.Errorf("%q: a node that serves nothing responds with %d", query, code)
				}
			}
		})
	}
}
