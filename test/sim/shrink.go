package sim

import (
	"context"
	"fmt"
	"strings"
)

// shrinkRuns is how often a failing run is repeated at most to make it smaller.
const shrinkRuns = 400

// shrinker looks for the few harms that are needed to cause a violation. It
// leaves out smaller and smaller parts of the harms, as long as the same
// promise breaks.
type shrinker struct {
	ctx     context.Context //nolint:containedctx // one shrinking's, for the runs
	library *Library
	config  Config
	promise string
	runs    int
}

// Shrink repeats a failing run without most of its harms. It returns the
// smallest run found that breaks the same promise, with its trace. If nothing
// can be left out, that is the run itself.
func Shrink(ctx context.Context, library *Library, failed Report, config Config) Report {
	s := &shrinker{ctx: ctx, library: library, config: config, promise: failed.Violation.Promise}
	s.config.recorded = true
	s.config.Traced = false
	s.config.without = map[uint64]bool{}
	best, ok := s.play(nil, 0)
	if !ok {
		return failed // it does not fail again: there is only the trace of the first time
	}
	best = s.shorten(best)
	for part := (len(best.harms) + 1) / 2; part > 0; {
		smaller, found := s.without(best, part)
		if found {
			best = smaller
		}
		if !found || part > len(best.harms) {
			part /= 2
		}
		if s.runs >= shrinkRuns {
			break
		}
	}
	s.config.Traced = true
	return Run(s.ctx, s.library, s.config)
}

// play repeats the run without some more harms, and reports whether the promise
// still breaks. If it does, they stay left out.
func (s *shrinker) play(out []harm, steps int) (Report, bool) {
	s.runs++
	config := s.config
	config.without = map[uint64]bool{}
	for id := range s.config.without {
		config.without[id] = true
	}
	for _, h := range out {
		config.without[h.id] = true
	}
	if steps > 0 {
		config.steps = steps
	}
	r := Run(s.ctx, s.library, config)
	if r.Violation == nil || r.Violation.Promise != s.promise {
		return r, false
	}
	s.config = config
	return r, true
}

// shorten looks for the smallest number of steps after which everything can
// heal and the promise still breaks.
func (s *shrinker) shorten(best Report) Report {
	low := 1
	high := best.Steps
	for low < high && s.runs < shrinkRuns/4 {
		middle := (low + high) / 2
		if r, ok := s.play(nil, middle); ok {
			best = r
			high = middle
		} else {
			low = middle + 1
		}
	}
	return best
}

// without tries to leave out each part of the harms, one after another.
func (s *shrinker) without(best Report, part int) (Report, bool) {
	found := false
	for begin := 0; begin < len(best.harms) && s.runs < shrinkRuns; {
		end := min(begin+part, len(best.harms))
		if r, ok := s.play(best.harms[begin:end], 0); ok {
			best = r
			found = true
			continue // the next part has moved to this place
		}
		begin = end
	}
	return best, found
}

// told lists what was done in a run, with the count of each kind.
func told(harms []harm) string {
	counts := map[string]int{}
	var order []string
	for _, h := range harms {
		counts[h.what]++
		if counts[h.what] == 1 {
			order = append(order, h.what)
		}
	}
	for i, what := range order {
		order[i] = fmt.Sprintf("%s: %d", what, counts[what])
	}
	return strings.Join(order, ", ")
}
