package changelimit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Usage is how much of one limit a change uses.
type Usage struct {
	Measure Measure
	// Column is set for Changed. IDs means that it has the feature ids.
	Column string
	IDs    bool
	// Count is the number of features that count against the limit, and Features is the size of the layer before the
	// change. If the limit is one of the Bounds (min, max or bbox), Features is the size after the change instead.
	Count, Features int
	// Doubtful is the part of Count that stable ids might have shown to be another kind of change.
	Doubtful int
	Limit    Limit

	// allowed is the highest Count that needs no approval.
	allowed int
}

// Exceeded reports whether the change needs approval because of this limit.
func (u Usage) Exceeded() bool { return u.Count > u.allowed }

// String describes the change and the limit.
func (u Usage) String() string {
	count := quantity.Number(u.Count)
	features := english.Plural(u.Features, "feature", "features")
	var text string
	switch {
	case u.Measure == BelowMin:
		return fmt.Sprintf("the layer has %s with a geometry; bounds.min is %s", features, u.Limit)
	case u.Measure == AboveMax:
		return fmt.Sprintf("the layer has %s; bounds.max is %s", features, u.Limit)
	case u.Measure == OutsideBox:
		return fmt.Sprintf("the geometry is outside bounds.bbox in %s of %s", count, features)
	case u.Measure == Removed:
		text = fmt.Sprintf("the layer loses %s of %s", count, features)
	case u.Measure == NetLoss:
		text = fmt.Sprintf("the layer shrinks from %s to %s", features, quantity.Number(u.Features-u.Count))
	case u.Measure == Added:
		text = fmt.Sprintf("the layer has %s, and gains %s", features, count)
	case u.Measure == Moved:
		text = fmt.Sprintf("the geometry changes in %s of %s", count, features)
	case u.IDs:
		text = fmt.Sprintf("the feature id (%s) changes in %s of %s", u.Column, count, features)
	default:
		text = fmt.Sprintf("%s changes in %s of %s", u.Column, count, features)
	}
	if u.Doubtful > 0 {
		text += fmt.Sprintf(" (counting %s that cannot be identified without stable ids)", quantity.Number(u.Doubtful))
	}
	return text + "; the limit is " + u.Limit.String()
}

// Usages returns, for each limit and bound in l, how many features count against it in the change that c describes.
func (l Limits) Usages(c Counts) []Usage {
	var usages []Usage
	if !c.First {
		usages = l.differences(c)
	}
	for i, u := range usages {
		usages[i].allowed = allowedCount(u, c)
	}
	return append(l.Bounds.usages(c.To), usages...)
}

// allowedCount returns the highest Count that u could have without exceeding its limit.
func allowedCount(u Usage, c Counts) int {
	allowance := allowanceFor(c.Before)
	isLoss := u.Measure == Removed || u.Measure == NetLoss
	leavesNothing := c.After == c.LostGeometry
	if isLoss && leavesNothing {
		allowance = 0 // otherwise a load could remove a layer's only feature without approval
	}
	return u.Limit.allowed(c.Before, allowance)
}

// differences returns a Usage for each limit that compares a load with the previous one, which is every limit except
// Bounds. If the features were not compared one by one, only the totals before and after are available. It then returns
// just the net loss and the net gain.
func (l Limits) differences(c Counts) []Usage {
	usage := func(measure Measure, count int) Usage {
		return Usage{Measure: measure, Count: count, Features: c.Before, Limit: l.Of(measure)}
	}
	netLoss := usage(NetLoss, max(0, c.Before-c.After))
	if !c.Compared {
		return []Usage{netLoss, usage(Added, max(0, c.After-c.Before))}
	}
	usages := []Usage{usage(Removed, c.Removed), usage(Added, c.Added)}
	if l.Of(Removed) != l.Of(NetLoss) {
		usages = append(usages, netLoss)
	}
	usages = append(usages, usage(Moved, c.Moved))
	usages = append(usages, l.columnUsages(c)...)
	if !l.trustsIDs(c) {
		for i := range usages {
			usages[i].Doubtful = c.doubtful(usages[i])
			usages[i].Count += usages[i].Doubtful
		}
	}
	return usages
}

// doubtful returns how many more features a limit has to count, because the ids do not tell which feature is which.
//
// A feature that moves and changes its values looks like one that is removed and one that is added. Those count as moved and
// changed only as far as other features do both, or no layer could replace its features within its own limits.
func (c Counts) doubtful(u Usage) int {
	replaced := min(c.Removed-c.LostGeometry, c.Added)
	switch {
	case u.Measure == Removed || u.Measure == Added:
		return c.Unrecognized
	case u.Measure == Moved:
		return min(replaced, c.Moved)
	case u.Measure == Changed && !u.IDs:
		return min(replaced+c.Unrecognized, c.Moved+c.LostGeometry, u.Count, c.Before-u.Count)
	}
	return 0
}

func (l Limits) columnUsages(c Counts) []Usage {
	name := l.idName(c)
	usages := []Usage{{Measure: Changed, Column: name, IDs: true, Count: c.IDs, Features: c.Before, Limit: l.ofColumn(name)}}
	for _, column := range c.Columns {
		count := column.unusual() + column.Future
		if l.Columns[column.Name] != "" {
			count = column.Changed
		}
		if column.Name == name { // the id column is also published
			usages[0].Count = max(usages[0].Count, count)
			continue
		}
		usages = append(usages, Usage{Measure: Changed, Column: column.Name, Count: count, Features: c.Before, Limit: l.ofColumn(column.Name)})
	}
	return usages
}

func (l Limits) idName(c Counts) string { return cmp.Or(c.IDColumn, DefaultIDName) }

// trustsIDs is false if the ids have changed, or if the layer's limits say that they do. A load that renumbers its rows
// can give a new row the number of a deleted one.
func (l Limits) trustsIDs(c Counts) bool {
	own := l.Columns[l.idName(c)]
	return c.StableIDs && (own == "" || !own.above(defaultOther, mostAllowance))
}

// Exceeded returns the limits that a change exceeds, each measure and column once.
func (s Set) Exceeded(c Counts) (exceeded []Usage) {
	for _, limits := range s {
		earlier := exceeded
		for _, u := range limits.Usages(c) {
			same := func(other Usage) bool { return other.Measure == u.Measure && other.Column == u.Column }
			if u.Exceeded() && !slices.ContainsFunc(earlier, same) {
				exceeded = append(exceeded, u)
			}
		}
	}
	return exceeded
}

// Violations says in words why a change is not within the limits. It is empty if the change is.
func (s Set) Violations(c Counts) (texts []string) {
	needsComparison := func(l Limits) bool { return !l.Expects.NotCompared }
	if !c.Compared && slices.ContainsFunc(s, needsComparison) {
		texts = append(texts, "the features were not compared, so the change limits count as exceeded")
	}
	for _, u := range s.Exceeded(c) {
		texts = append(texts, u.String())
	}
	return texts
}
