//go:build unix

package harness

import (
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// RollingRestart runs `honua cluster rolling-restart`, and calls restart for each node whose turn has come.
func (c *Cluster) RollingRestart(restart func(*Node)) {
	c.t.Helper()
	c.AwaitHealthy()
	dir := c.t.TempDir()
	defer os.RemoveAll(dir) // after a failure, this ends a shell that still waits for its restart
	ServeRestarts(c, dir, restart, func() Result {
		return c.CLI("cluster", "rolling-restart", "--within", "1m", "--command", RestartCommand(dir))
	}).Expect(c.t, 0)
}

// RestartCommand returns a shell command that requests the restart of $HONUA_NODE by creating a file in dir, and waits
// until the file is gone. Only the harness can restart a node, because it owns the process.
func RestartCommand(dir string) string {
	return fmt.Sprintf(`: > '%s'/"$HONUA_NODE"; while [ -e '%s'/"$HONUA_NODE" ]; do sleep 0.05; done`, dir, dir)
}

// ServeRestarts calls restart for each request of RestartCommand, until run returns.
func ServeRestarts[R any](c *Cluster, dir string, restart func(*Node), run func() R) R {
	c.t.Helper()
	ended := make(chan R, 1)
	go func() { ended <- run() }()
	for {
		select {
		case result := <-ended:
			return result
		case <-time.After(20 * time.Millisecond):
		}
		for _, n := range c.Nodes {
			request := filepath.Join(dir, n.ID)
			if _, err := os.Stat(request); err != nil {
				continue
			}
			restart(n)
			if err := os.Remove(request); err != nil {
				c.t.Fatal(err)
			}
		}
	}
}
