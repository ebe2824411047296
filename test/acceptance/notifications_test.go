//go:build unix

package acceptance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// hooks keeps, by path, the commits in the events that it received. Requests to /slow are only answered once open is
// closed.
type hooks struct {
	mu      sync.Mutex
	commits map[string][]string
	slow    []context.Context
	open    chan struct{}
}

func (h *hooks) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	// Read the body first: until then, net/http does not cancel the context when the client disconnects.
	content, err := io.ReadAll(r.Body)
	if err != nil {
		return
	}
	switch r.URL.Path {
	case "/wrong":
		http.NotFound(w, r)
		return
	case "/slow":
		h.mu.Lock()
		h.slow = append(h.slow, r.Context())
		h.mu.Unlock()
		select {
		case <-h.open:
		case <-r.Context().Done():
			return
		}
	}
	var body struct{ Data struct{ Commit string } }
	if err := json.Unmarshal(content, &body); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.commits[r.URL.Path] = append(h.commits[r.URL.Path], body.Data.Commit)
}

// slowRequests returns the contexts of the requests to /slow so far.
func (h *hooks) slowRequests() []context.Context {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.slow)
}

func (h *hooks) got(path string) []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.commits[path])
}

// A target that does not answer, and one that refuses everything, delay neither deployments nor the notifications for
// another target. The slow target catches up, also under a new leader.
func TestTargetsHoldUpNobody(t *testing.T) {
	t.Parallel()
	h := &hooks{commits: map[string][]string{}, open: make(chan struct{})}
	web := httptest.NewServer(h)
	t.Cleanup(web.Close)
	c := harness.Start(t, harness.Options{
		Adjust: func(_ *harness.Node, settings harness.Section) {
			targets := harness.Section{}
			for _, name := range []string{"slow", "wrong", "fine"} {
				targets[name] = harness.Section{"Type": "webhook", "Url": "${HOOK_" + name + "}", "Events": []string{"completed"}}
			}
			settings["Notifications"] = targets
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "HOOK_slow="+web.URL+"/slow", "HOOK_wrong="+web.URL+"/wrong", "HOOK_fine="+web.URL+"/fine")
			return command
		},
	})
	harness.Eventually(t, harness.DeployWithin, func() error {
		if out := c.CLI("notification", "retry", "fine"); out.Code != 0 {
			return fmt.Errorf("the targets are not in force: %s", out.Err)
		}
		return nil
	})
	var commits []string
	for i := range 3 {
		commits = append(commits, c.Repo.AddLayer(development, fmt.Sprint("layer", i)))
		c.AwaitServed(development, commits[i])
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		if got := h.got("/fine"); !slices.Equal(got[max(len(got)-len(commits), 0):], commits) {
			return fmt.Errorf("it was told of %q", got)
		}
		return nil
	})
	if slow := h.got("/slow"); len(slow) > 0 {
		t.Errorf("the slow target has %q", slow)
	}
	ofFormerLeader := h.slowRequests()
	c.CLI("cluster", "transfer-leader").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		for _, request := range ofFormerLeader {
			if request.Err() == nil {
				return errors.New("the former leader still waits for the slow target")
			}
		}
		return nil
	})
	close(h.open)
	harness.Eventually(t, harness.DeployWithin, func() error {
		c.CLI("notification", "retry", "slow")
		slow := slices.Compact(h.got("/slow"))
		fine := h.got("/fine")
		if !slices.Equal(slow, fine) {
			return fmt.Errorf("the slow target has %q, the other %q", slow, fine)
		}
		return nil
	})
}
