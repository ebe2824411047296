package devcluster

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// lockedWriter keeps the lines of several goroutines from mixing.
type lockedWriter struct {
	lock *sync.Mutex
	to   io.Writer
}

func (w lockedWriter) Write(p []byte) (int, error) {
	w.lock.Lock()
	defer w.lock.Unlock()
	return w.to.Write(p)
}

// welcome prints the addresses, commands to try, and a last line that begins
// with "ready".
func (c *Cluster) welcome(ctx context.Context, leader string, took time.Duration) {
	var text bytes.Buffer
	fmt.Fprintln(&text)
	table := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(table, "NODE\tPID\tHTTP\tGRPC\tRAFT\tGOSSIP\tROLE")
	for _, node := range c.roster.nodes().Nodes {
		role := "follower"
		if node.ID == leader {
			role = "leader"
		}
		fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\t%s\t%s\n", node.ID, node.PID, node.HTTPAddress, node.GRPCAddress, node.RaftAddress, node.GossipAddress, role)
	}
	_ = table.Flush() // into memory
	c.next(&text)
	if token, err := c.layout.token(); err == nil { // the nodes could not have started otherwise
		fmt.Fprintf(&text, "Token for private layers, as the password with any user name: %s\n\n", token)
	}
	if c.config.Warning != "" {
		fmt.Fprintf(&text, "%s\n\n", c.config.Warning)
	}
	text.WriteString(c.demoInvitation(ctx))
	text.WriteString(c.captureInvitation(ctx))
	nodesServe := english.Plural(len(c.layout.nodes), "node serves", "nodes serve")
	fmt.Fprintf(&text, "ready: %s %s after %s; Ctrl-C stops the cluster\n", nodesServe, c.served(ctx), seconds(took))
	c.saying.Lock()
	defer c.saying.Unlock()
	_, _ = text.WriteTo(c.config.Out)
}

// served names the environments. A node is ready with one of them, while another may wait for an approval.
func (c *Cluster) served(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	body, _ := connection.GetHealth(ctx, nil, c.layout.nodes[0].http, "ready") // without an answer, none is known to wait
	return servedText(c.layout.environments, body)
}

func servedText(environments []string, readiness map[string]any) string {
	var waiting []string
	list, _ := readiness["environments"].([]any)
	for _, item := range list {
		if e, _ := item.(map[string]any); e["servedDigest"] == "" {
			waiting = append(waiting, fmt.Sprint(e["name"]))
		}
	}
	text := strings.Join(slices.DeleteFunc(slices.Clone(environments), func(name string) bool { return slices.Contains(waiting, name) }), ", ")
	if len(waiting) > 0 {
		text += " (not yet " + strings.Join(waiting, ", ") + ")"
	}
	return text
}

// seconds formats a duration for progress messages.
func seconds(d time.Duration) string { return fmt.Sprintf("%.1fs", d.Seconds()) }

// next suggests commands.
func (c *Cluster) next(w io.Writer) {
	first := c.layout.nodes[0]
	var consoles []string
	for _, node := range c.layout.nodes {
		consoles = append(consoles, "http://"+node.http+"/ui/")
	}
	fmt.Fprintf(w, "\nWeb console: %s\n", strings.Join(consoles, " or "))
	requests := ""
	if c.layout.ownRepo {
		requests = "\n  curl 'http://" + first.http + "/ogc/collections/cities/items?limit=10'"
	}
	for _, other := range c.layout.environments[1:] {
		requests += "\n  curl http://" + first.http + "/environments/" + other + "/ogc/collections"
	}
	fmt.Fprintf(w, `
Try, in another terminal:
  %[6]s status %[1]s
  curl http://%[2]s/ogc/collections%[5]s
Edit %[3]s/environments/%[4]s/metadata.json, commit it, and then:
  %[6]s environment sync %[4]s %[1]s
  %[6]s deployment list %[1]s
Kill one of the processes above with kill -9 (if it was node1, give curl another node's port), and then:
  %[6]s cluster status %[1]s

`, c.addressFlag(), first.http, filepath.Join(c.layout.repo, c.layout.directory), c.layout.environments[0], requests, c.program())
}

// program returns how a suggested command has to name this binary, which need not be on the PATH.
func (c *Cluster) program() string {
	found, err := exec.LookPath("honua")
	if err == nil {
		found, err = filepath.EvalSymlinks(found)
	}
	if err == nil && found == c.config.Executable {
		return "honua"
	}
	return shell.QuoteIfNeeded(c.config.Executable)
}

// addressFlag names all nodes, so that a suggested command reaches this cluster whatever context is current, and
// whichever node is down.
func (c *Cluster) addressFlag() string {
	return "--address " + strings.Join(c.layout.Addresses(), ",")
}
