//go:build unix

package harness

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"strconv"
	"strings"
)

// NewReplica prepares an ephemeral read replica with a new name, and does not start it. It is not among Nodes. Replicas
// with the same slot, which counts from 0, have the same addresses and cannot run at the same time. Instead of
// Options.Adjust, adjust changes the settings.
func (c *Cluster) NewReplica(slot int, adjust ...func(settings Section)) *Node {
	c.t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.Nodes)+slot >= maxNodes {
		c.t.Fatalf("slot %d beside %d nodes: at most %d in all", slot, len(c.Nodes), maxNodes)
	}
	n := c.nodeAt(len(c.Nodes)+slot, "replica"+strconv.Itoa(len(c.replicas)+1))
	c.replicas = append(c.replicas, n)
	if c.options.Secure {
		c.issueServer(n)
	}
	n.tls = c.TLS(c.admin)
	settings := c.settings(n)
	cluster := settings["Cluster"].(Section)
	cluster["Voter"] = false
	cluster["Ephemeral"] = true
	cluster["BootstrapExpect"] = 1
	for _, change := range adjust {
		change(settings)
	}
	n.writeSettings(settings)
	c.reader.watch(n)
	return n
}

// Replicas returns all nodes that NewReplica has prepared.
func (c *Cluster) Replicas() []*Node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.replicas
}

// Metric returns the value of one of the node's metrics that has no labels.
func (n *Node) Metric(ctx context.Context, name string) (float64, error) {
	r, err := n.Get(ctx, "/metrics")
	if err != nil {
		return 0, err
	}
	return ParseMetric(r.Body, name)
}

// ParseMetric finds a metric without labels in the Prometheus text format.
func ParseMetric(page []byte, name string) (float64, error) {
	for lines := bufio.NewScanner(bytes.NewReader(page)); lines.Scan(); {
		if value, ok := strings.CutPrefix(lines.Text(), name+" "); ok {
			return strconv.ParseFloat(value, 64)
		}
	}
	return 0, fmt.Errorf("there is no metric %s", name)
}
