package node

import (
	"cmp"
	"slices"
	"sync"
)

// DriftCount is how much drift of one kind a node found in an environment.
type DriftCount struct {
	Environment string
	Kind        string
	// Open is the number of differences that the last inspection found and could not repair.
	Open int
	// Found and Corrected count since the process began. A difference that stays counts once.
	Found, Corrected uint64
}

// driftMeter counts drift.
type driftMeter struct {
	mu     sync.Mutex
	counts map[driftKey]*DriftCount
	open   map[string]map[openKey]bool // by environment, the differences that could not be repaired
}

type driftKey struct{ environment, kind string }

type openKey struct{ kind, object string }

func newDriftMeter() *driftMeter {
	return &driftMeter{counts: map[driftKey]*DriftCount{}, open: map[string]map[openKey]bool{}}
}

// record counts the result of one inspection.
func (m *driftMeter) record(environment string, found inspection) {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := m.open[environment]
	now := map[openKey]bool{}
	for _, kind := range []string{driftVersion, DriftCatalog, driftFile, DriftSource, driftData} {
		m.count(environment, kind).Open = 0
	}
	for _, d := range found.drift {
		count := m.count(environment, d.Kind)
		key := (openKey{d.Kind, d.Object})
		switch {
		case d.Kind == driftFile && d.Corrected: // counted by the files' writer
		case d.Corrected:
			count.Found++
			count.Corrected++
		default:
			count.Open++
			now[key] = true
			if !before[key] {
				count.Found++
			}
		}
	}
	m.open[environment] = now
}

// corrected counts one difference that was repaired at once.
func (m *driftMeter) corrected(environment, kind string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	count := m.count(environment, kind)
	count.Found++
	count.Corrected++
}

func (m *driftMeter) count(environment, kind string) *DriftCount {
	key := driftKey{environment, kind}
	if m.counts[key] == nil {
		m.counts[key] = &DriftCount{Environment: environment, Kind: kind}
	}
	return m.counts[key]
}

// DriftCounts returns what this node found, by environment and kind.
func (n *Node) DriftCounts() []DriftCount {
	n.meter.mu.Lock()
	defer n.meter.mu.Unlock()
	var counts []DriftCount
	for _, count := range n.meter.counts {
		counts = append(counts, *count)
	}
	slices.SortFunc(counts, func(a, b DriftCount) int {
		return cmp.Or(cmp.Compare(a.Environment, b.Environment), cmp.Compare(a.Kind, b.Kind))
	})
	return counts
}
