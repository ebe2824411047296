package web

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"
)

func TestI23ReadinessOfAReplica(t *testing.T) {
	const deployedAt = time.Minute
	for name, test := range map[string]struct {
		// deployments are made ten seconds apart, and the node misses them. elapsed is the time since the first.
		deployments int
		elapsed     time.Duration
		change      func(*Contact)
		want        []string
	}{
		"up to date":                 {elapsed: time.Hour},
		"behind for a moment":        {deployments: 1, elapsed: 4 * time.Second},
		"behind for five seconds":    {deployments: 1, elapsed: 6 * time.Second, want: []string{"replica-behind"}},
		"behind an older activation": {deployments: 2, elapsed: 12 * time.Second, want: []string{"replica-behind"}},
		"behind, with a slow clock":  {deployments: 2, elapsed: -time.Minute, want: []string{"replica-behind"}},
		"behind without a leader": {deployments: 1, elapsed: time.Hour, change: func(c *Contact) {
			c.LeaderID = ""
			c.HasQuorum = false
		}},
		"behind in another environment": {deployments: 1, elapsed: time.Hour, change: func(c *Contact) { c.Replica.DefaultEnvironment = "production" }},
		"a voter that is behind":        {deployments: 1, elapsed: time.Hour, change: func(c *Contact) { c.Replica = nil }},
		"a missing layer":               {change: func(c *Contact) { c.Replica.MissingLayers = 1 }, want: []string{"replica-layers"}},
		"a missing layer without a leader": {change: func(c *Contact) {
			c.Replica.MissingLayers = 1
			c.HasQuorum = false
		}},
		"layers not checked yet": {change: func(c *Contact) { c.Replica.LayersChecked = false }, want: []string{"replica-unchecked"}},
	} {
		t.Run(name, func(t *testing.T) {
			node, cluster := serving(t)
			node.contact.Replica = &Replica{DefaultEnvironment: "development", LayersChecked: true}
			if test.change != nil {
				test.change(&node.contact)
			}
			cluster.Advance(deployedAt)
			for i, word := range []string{"lakes", "hills"}[:test.deployments] {
				cluster.Advance(time.Duration(i) * 10 * time.Second)
				cluster.Deploy(word)
			}
			node.state = cluster.Store().State()
			first := node.state.Now()
			if a := node.state.Activation("development", node.serving[0].Index+1); a != nil {
				first = a.At
			}
			now := func() time.Time { return time.UnixMilli(first).Add(test.elapsed) }
			server, _ := newTestServer(t, node, now)

			response := request(server, http.MethodGet, "/health/ready")
			var document struct{ Reasons []notice }
			if err := json.Unmarshal(response.Body.Bytes(), &document); err != nil {
				t.Fatal(err)
			}
			var codes []string
			for _, reason := range document.Reasons {
				codes = append(codes, reason.Code)
			}
			ready := test.want == nil
			if !slices.Equal(codes, test.want) || (response.Code == http.StatusOK) != ready || NewHealth(node, now).Ready() != ready {
				t.Errorf("status %d because of %v, want %v", response.Code, codes, test.want)
			}
		})
	}
}
