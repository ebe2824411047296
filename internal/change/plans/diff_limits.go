package plans

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// The names of the risk rules that apply when a layer's change limits are edited.
const (
	changeLimitRaised  = "change limit raised" // also applies if a limit is removed
	changeLimitLowered = "change limit lowered"
)

// changeLimits adds an entry to the list if the layer's old and new change limits differ. A captured layer gets the
// default limits automatically, so going from no limits to those defaults adds no entry.
func (l *fieldList) changeLimits(p DataPair) {
	before := p.Before.Limits()
	after := p.After.Limits()
	change := fieldChange{field: parser.ChangeLimitsKey, rule: changeLimitRaised, before: limitsText(before), after: limitsText(after)}
	var effects []string
	switch {
	case len(after) == 0 && len(before) > 0:
		effects = append(effects, "the layer no longer has change limits")
	case len(before) > 0:
		if raised := before.Raises(after); len(raised) > 0 {
			effects = append(effects, "the change limits rise: "+enumerate(raised))
		}
	}
	effects = append(effects, replacedGuards(before, after)...)
	change.detail = strings.Join(effects, "; ")
	switch {
	case len(effects) > 0:
	case change.before == change.after:
		return
	case change.after == defaultLimitsText && len(before) == 0 && p.NewSource != nil && p.NewSource.Capture != nil:
		return
	default:
		change.rule = changeLimitLowered
	}
	*l = append(*l, change)
}

// replacedGuards returns a sentence for each safeguard that is turned off when a layer's change limits go from `before`
// to `after`. An explicit limit replaces the built-in check for the same kind of change. For example, setting the limit
// "removed" turns off the broken-export check "count-dropped".
func replacedGuards(before, after changelimit.Set) (effects []string) {
	if after.StatesBounds() {
		if !before.StatesBounds() {
			effects = append(effects, "bounds replace the signs "+strings.Join(boundedSigns(), ", "))
		}
	} else {
		if after.StatesRemoved() && !before.StatesRemoved() {
			effects = append(effects, "the limit removed replaces the sign "+model.SignCountDropped)
		}
		if after.StatesMoved() && !before.StatesMoved() {
			effects = append(effects, "the limit moved replaces the sign "+model.SignMostMoved)
		}
	}
	// An explicit limit "removed" can also replace the policy's default rule against losing more than half of the
	// features. Report that only if the layer already had such a limit. For a new limit, the code above has already added
	// a message.
	if after.ReplacesLossRule() && !before.ReplacesLossRule() && before.StatesRemoved() {
		effects = append(effects, "from now on the limit removed also replaces the policy's default rule, which holds the loss of more than half of the features")
	}
	return effects
}

const defaultLimitsText = "the defaults"

func limitsText(set changelimit.Set) string {
	var texts []string
	for _, limits := range set {
		text := limits.Format(changelimit.YAML)
		if text == "{}" {
			text = defaultLimitsText
		}
		texts = append(texts, text)
	}
	return cmp.Or(strings.Join(slices.Compact(texts), " and "), "none")
}

// limitsNewColumn reports whether the new layer sets a change limit for a column that had no limit of its own before.
// Only the layer's data can confirm that such a column exists.
func (p DataPair) limitsNewColumn() bool {
	if p.After.ChangeLimits == nil {
		return false
	}
	before := cmp.Or(p.Before.ChangeLimits, &changelimit.Limits{})
	return slices.ContainsFunc(p.After.ChangeLimits.ColumnNames(), func(name string) bool { return before.Columns[name] == "" })
}
