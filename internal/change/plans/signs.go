package plans

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// feedSigns returns the codes that a layer in a gate's after.feeds expects by default.
func feedSigns() []string { return []string{model.SignMostMoved, model.SignCountDropped} }

// signHints returns the hints that are printed after the risk reasons of a plan. If the plan found a sign of a broken
// export, the hints explain how to allow such a change with the layer's expectedChanges.
func (p Plan) signHints() (hints []string) {
	if slices.ContainsFunc(p.Reasons, func(r Reason) bool { return r.Code == model.SignGarbledText }) {
		hints = append(hints, "If the file was saved in another encoding, the data source's encoding is stale: change or remove it.")
	}
	if slices.ContainsFunc(p.Reasons, p.mayBeExpected) {
		hints = append(hints, "If a layer does this on purpose, list the code in its expectedChanges.")
	}
	if slices.ContainsFunc(p.Reasons, func(r Reason) bool { return r.Code == model.SignContactDetails }) {
		hints = append(hints, "Look at these columns before you approve. If readers should get their contact details, "+
			"list "+model.ContactEntry("COLUMN")+" in the layer's expectedChanges.")
	}
	return hints
}

// mayBeExpected reports whether to advise listing the code of a reason in expectedChanges.
func (p Plan) mayBeExpected(r Reason) bool {
	if r.Code == model.SignNotCompared { // listing it excuses only a layer that is too large to pair its features
		return !slices.ContainsFunc(p.Modified, func(c Change) bool { return c.ID == r.Subject && c.Data != nil && c.Data.Compared })
	}
	return isSign(r) && !model.GuardsPrivateData(r.Code)
}

func isSign(r Reason) bool { return slices.Contains(model.SignCodes(), r.Code) }

// judgedSigns returns the signs of a broken export that the layer's new data shows. It omits a sign if an explicit
// change limit covers the same kind of change, as the limit "removed" does for "count-dropped". Each sign's Status says
// whether it raises the risk or is expected.
func (l *LayerData) judgedSigns() []datachange.Sign {
	signs := datachange.AllSigns(l.Change)
	signs = slices.DeleteFunc(signs, func(sign datachange.Sign) bool { return l.limitReplaces(sign.Code) })
	for i, sign := range signs {
		signs[i].Status = l.signStatus(sign)
	}
	return signs
}

func hasSign(signs []datachange.Sign, code string) bool {
	return slices.ContainsFunc(signs, func(s datachange.Sign) bool { return s.Code == code })
}

func (l *LayerData) signStatus(sign datachange.Sign) string {
	switch {
	case sign.Status == datachange.SignUndone:
		return sign.Status
	case model.ExpectsSign(l.Expected, sign.Entry()):
		return datachange.SignExpected
	case l.Feed && slices.Contains(feedSigns(), sign.Code):
		return datachange.SignExpected
	}
	return datachange.SignRaised
}

// signs adds the signs of a layer that raise the risk to the reasons of the plan.
func (d *differ) signs(s subject, signs []datachange.Sign) {
	for _, sign := range signs {
		if sign.Status == datachange.SignRaised {
			d.raise(s, sign.Code, d.rules[ruleKey{KindLayer, changeBrokenExport}].Risk, sign.Message)
			d.plan.Reasons[len(d.plan.Reasons)-1].Rows = sign.Rows
		}
	}
}
