package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// redrawEvery is the time between two updates of the elapsed time on a terminal.
const redrawEvery = 100 * time.Millisecond

// progress shows the progress of a deployment. On a terminal it redraws its lines, and elsewhere it prints a line for
// each step.
type progress struct {
	out    io.Writer
	live   bool
	silent bool
	began  time.Time
	stop   chan struct{}
	done   chan struct{}

	mu    sync.Mutex
	lines []string
	drawn int
	last  string
}

// newProgress shows progress on stderr. The caller has to call close.
func (s *session) newProgress() *progress {
	p := &progress{out: s.err, live: s.live, silent: s.structured() && !s.live, began: time.Now(), stop: make(chan struct{}), done: make(chan struct{})}
	go p.tick()
	return p
}

func (p *progress) tick() {
	defer close(p.done)
	if !p.live {
		return
	}
	ticker := time.NewTicker(redrawEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			p.mu.Lock()
			p.redraw()
			p.mu.Unlock()
		case <-p.stop:
			return
		}
	}
}

// showDeployment shows a deployment's newest state.
func showDeployment(p *progress, d *pb.Deployment) {
	p.show(progressLines(view.NewDeployment(d)))
}

// show replaces the lines that are shown. If the output is not a terminal, it prints only lines that changed.
func (p *progress) show(lines []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lines = lines
	if p.live {
		p.redraw()
		return
	}
	if text := strings.Join(lines, "; "); text != p.last && !p.silent {
		p.last = text
		fmt.Fprintf(p.out, "%6s  %s\n", elapsed(time.Since(p.began)), text)
	}
}

// redraw replaces the earlier lines on the terminal.
func (p *progress) redraw() {
	var text strings.Builder
	if p.drawn > 0 {
		fmt.Fprintf(&text, "\x1b[%dA", p.drawn)
	}
	for i, line := range p.lines {
		if i == 0 {
			line += "  " + elapsed(time.Since(p.began))
		}
		text.WriteString("\x1b[2K" + line + "\n")
	}
	text.WriteString("\x1b[J")
	p.drawn = len(p.lines)
	_, _ = io.WriteString(p.out, text.String())
}

// close ends the display. The last lines stay visible.
func (p *progress) close() {
	close(p.stop)
	<-p.done
}

// progressLines returns a line for the deployment, and one for each node below it.
func progressLines(d view.Deployment) []string {
	head := d.ID + "  " + d.State
	if d.Phase != "" {
		head += " / " + d.Phase
	}
	lines := []string{head}
	switch {
	case d.State == "Completed", d.State == "Applying" && d.Phase == "Verifying":
		return append(lines, nodeLines(d.Nodes, d.ActivationIndex)...)
	case d.State == "Applying":
		// A recorded activation belongs to an earlier attempt.
		return append(lines, nodeLines(d.Nodes, 0)...)
	}
	return lines
}

// nodeLines returns a line for each node with its progress. activation is the activation index, or 0 if there is none
// yet.
func nodeLines(nodes []view.Progress, activation uint64) []string {
	lines := make([]string, 0, len(nodes))
	for _, n := range nodes {
		lines = append(lines, "  "+n.NodeID+" "+nodeStep(n, activation))
	}
	return lines
}

// nodeStep returns the last step of a deployment that a node has reached.
func nodeStep(n view.Progress, activation uint64) string {
	switch {
	case n.Rejected:
		return "rejected: " + clip(strings.Join(n.Problems, "; "), 100)
	case n.Unavailable:
		return "unavailable"
	case n.Verified:
		return "verified"
	case activation > 0 && n.ServedIndex >= activation:
		return "active"
	case n.Staged:
		return "staged"
	case n.Lagging:
		return "skipped, catching up"
	case n.Abstained:
		return "abstains: " + clip(strings.Join(n.Problems, "; "), 100)
	case n.Data != nil:
		return n.Data.String()
	}
	return "staging"
}
