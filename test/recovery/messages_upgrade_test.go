//go:build oldreleases

package recovery

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A node whose settings name a target of notifications can go back to the first release until the upgrade is
// finished: before that, nothing is written that this release does not know (I11). Notifications begin after
// it.
func TestMessagesWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	var told atomic.Int64
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { told.Add(1) }))
	t.Cleanup(hook.Close)
	before := released.Binary(t, released.First)
	c := harness.Start(t, harness.Options{
		Nodes: 1, Program: before,
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{"hook": harness.Section{"Type": "webhook", "Url": "${HOOK}"}}
		},
		Launch: func(_ *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "HOOK="+hook.URL)
			return command
		},
	})
	node := c.Nodes[0]
	for i, program := range []string{harness.Binary(t), before, harness.Binary(t)} {
		node.Stop()
		node.Use(program)
		node.Start()
		node.AwaitReady()
		c.CLI("environment", "pause", "development", "--reason", fmt.Sprint("start ", i)).Expect(t, 0)
		c.CLI("environment", "resume", "development").Expect(t, 0)
		c.AwaitServed("development", c.Repo.AddLayer("development", fmt.Sprint("layer", i)))
	}
	if out := c.CLI("notification", "list").Expect(t, 1); !strings.Contains(out.Err, "honua cluster finish-upgrade") {
		t.Errorf("it does not say what messages wait for: %s", out.Err)
	}
	if n := told.Load(); n > 0 {
		t.Errorf("%d messages were sent before the upgrade was finished", n)
	}
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if out := c.CLI("notification", "list"); !strings.Contains(out.Out, "hook") {
			return fmt.Errorf("the target is not in force: %s%s", out.Out, out.Err)
		}
		return nil
	})
	c.CLI("environment", "pause", "development", "--reason", "after the upgrade").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if told.Load() == 0 {
			return errors.New("nobody was told of a pause")
		}
		return nil
	})
}
