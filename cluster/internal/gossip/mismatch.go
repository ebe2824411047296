package gossip

import (
	"slices"
	"strings"
)

// KeyMismatches returns the seeds that respond, but with a gossip key that this node lacks, or without one.
func (g *Members) KeyMismatches() []string {
	missing := g.missing()
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.DeleteFunc(missing, func(seed string) bool { return !slices.Contains(g.mismatches, seed) })
}

// recordKeyMismatch records the result of contacting a seed.
func (g *Members) recordKeyMismatch(seed string, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.mismatches = slices.DeleteFunc(g.mismatches, func(other string) bool { return other == seed })
	if err != nil && isKeyMismatch(err) {
		g.mismatches = append(g.mismatches, seed)
	}
}

// isKeyMismatch has to compare texts, because memberlist's errors have no types. TestWrongGossipKeyIsExplained pins them.
func isKeyMismatch(err error) bool {
	texts := []string{"no installed keys could decrypt", "remote state is encrypted", "remote state is not encrypted"}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(err.Error(), text) })
}
