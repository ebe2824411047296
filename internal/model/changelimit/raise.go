package changelimit

import "math"

// maxSuggestedColumns is how many columns get a limit of their own. If more change, the suggestion raises changed.
const maxSuggestedColumns = 5

// allow raises each limit listed in `exceeded` far enough to allow the change that c describes.
func (l *Limits) allow(exceeded []Usage, c Counts) {
	unnamed := 0
	for _, u := range exceeded {
		if u.Measure == Changed && l.Columns[u.Column] == "" {
			unnamed++
		}
	}
	for _, u := range exceeded {
		// Several elements of `exceeded` can share a limit, so an earlier element may already have raised the limit far
		// enough for u. In that case `raise` returns the limit unchanged.
		raise := func(current Limit) Limit {
			u.Limit = current
			if current != "" && u.Count <= allowedCount(u, c) {
				return current
			}
			return u.raised(min(c.Before, c.After))
		}
		switch {
		case u.Measure == Removed || u.Measure == NetLoss:
			l.Removed = raise(l.Removed)
		case u.Measure == Added:
			l.Added = raise(l.Added)
		case u.Measure == Moved:
			l.Moved = raise(l.Moved)
		case unnamed > maxSuggestedColumns && l.Columns[u.Column] == "":
			l.Changed = raise(l.Changed)
		default:
			l.Columns[u.Column] = raise(l.Columns[u.Column])
		}
	}
}

func (u Usage) resizes() bool {
	return u.Measure == Removed || u.Measure == NetLoss || u.Measure == Added
}

// raised returns a limit that allows u.Count with 10% to spare. The result is a count if u.Limit is a count, and
// otherwise a percentage, with two exceptions:
//
//   - For added features, a percentage that would exceed 100 is replaced by a count.
//   - For the other measures, a count that would exceed `smallest/2` is replaced by a percentage, and a percentage of
//     100 or more becomes Any. `smallest` is the layer's size before or after the load, whichever is smaller.
func (u Usage) raised(smallest int) Limit {
	const step = 5 // percent
	count := u.Count + (u.Count+9)/10
	share := step * math.Ceil(110*float64(u.Count)/float64(u.Features)/step) // infinite for an empty layer
	switch {
	case u.Measure == Added && (share > 100 || u.Limit.isCount()):
		return Count(count)
	case u.Limit.isCount() && 2*count <= smallest:
		return Count(count)
	case u.Measure != Added && share >= 100:
		return Any
	}
	return percent(share)
}
