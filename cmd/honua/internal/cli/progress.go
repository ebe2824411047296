package cli

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// redrawEvery is the time between two updates of the elapsed time on a terminal.
const redrawEvery = 100 * time.Millisecond

// Progress shows the progress of a deployment. On a terminal it redraws its lines, and elsewhere it prints a line for
// each step.
type Progress struct {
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

// NewProgress shows progress on stderr. The caller has to call close.
func (s *Session) NewProgress() *Progress {
	p := &Progress{out: s.Err, live: s.Live, silent: s.Structured() && !s.Live, began: time.Now(), stop: make(chan struct{}), done: make(chan struct{})}
	go p.tick()
	return p
}

func (p *Progress) tick() {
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

// Show replaces the lines that are shown. If the output is not a terminal, it prints only lines that changed.
func (p *Progress) Show(lines []string) {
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
func (p *Progress) redraw() {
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

// Close ends the display. The last lines stay visible.
func (p *Progress) Close() {
	close(p.stop)
	<-p.done
}
