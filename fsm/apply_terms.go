package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// shortTermMs is the time below which a leader's term counts as short.
const shortTermMs = 5 * 60 * 1000

// countTerm is called for the first entry of a term. Only the log can count leaders that crash, because they forget.
func (c *change) countTerm() {
	if c.meta.Format < format.TermCounts {
		return
	}
	if c.now()-c.meta.TermBegan < shortTermMs {
		c.meta.ShortTerms++
	} else {
		c.meta.ShortTerms = 0
	}
	c.meta.TermBegan = c.now()
}

// ShortTerms returns how many leaders in a row lasted less than five minutes. It is 0 once a leader has lasted longer.
func (s *State) ShortTerms() int {
	if s.meta.Now-s.meta.TermBegan >= shortTermMs {
		return 0
	}
	return int(s.meta.ShortTerms)
}
