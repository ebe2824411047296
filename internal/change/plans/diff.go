package plans

import (
	"cmp"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/model"
)

// maxRiskReasons is how many changes a plan names as the cause of its risk.
const maxRiskReasons = 5

// Diff compares two models, in time linear in their size. old is nil for the first deployment, and next is nil for an
// environment that was removed. Services, layers and data sources are the same when their ids are, in any case; their
// order does not count. The caller sets the commits and the duration.
func Diff(old, next *model.Model) Plan { return DiffWithData(old, next, nil) }

// DiffWithData is Diff for a caller that has compared the data. It then knows the columns of new layers, which files have
// no features, and which edits only state a detected value. The caller still has to call AddData.
func DiffWithData(old, next *model.Model, data []LayerData) Plan {
	d := differ{rules: ruleIndex(), data: map[string]*LayerData{}, stated: map[ruleKey]fieldList{}}
	for i := range data {
		d.data[model.Fold(data[i].Layer.ID)] = &data[i]
	}
	if next != nil {
		d.plan.Environment = next.Environment
	} else if old != nil {
		d.plan.Environment = old.Environment
	}
	before := model.OrEmpty(old)
	after := model.OrEmpty(next)
	if old != nil {
		before = d.withStated(before, after)
		old = before
	}
	d.ratesNewLayers = old != nil
	d.plan.Risk = model.RiskLow
	d.services(before, after)
	d.layers(before, after, newExposureDiff(old, next, d.data))
	d.dataSources(before, after)
	d.settings(before.Settings, after.Settings)
	d.files(before, after)
	d.plan.Migrations = migrations(before, after, nil)
	if removal := d.plan.Removal; removal.Mass() {
		d.raise(subject{}, "most-layers-removed", model.RiskCritical, fmt.Sprintf("%d of %d layers are removed", removal.LayersRemoved, removal.LayersBefore))
	}
	d.plan.RiskReasons = d.reasons()
	sortReasons(d.plan.Reasons)
	return d.plan
}

// AddPolicy adds a change of the environment's policy to the plan, with the risk High. A Model does not have the policy.
func (p *Plan) AddPolicy(environment, file string, values []FieldChange) {
	changes := valueChanges(changeContent, values)
	if len(values) == 1 && values[0].Field == "source" { // no value changes, so the risk needs an explanation
		changes[0].quoted = fmt.Sprintf("the policy moves from %s to %s; that decides who can change it from now on", values[0].Before, values[0].After)
	}
	p.addPolicy(environment, file, changes)
}

// AddPolicyValues is AddPolicy for a change of the rules that are in effect. Its risk is Critical.
func (p *Plan) AddPolicyValues(environment, file string, values []FieldChange) {
	p.addPolicy(environment, file, valueChanges(changeValue, values))
}

func (p *Plan) addPolicy(environment, file string, changes []fieldChange) {
	d := differ{rules: ruleIndex(), plan: *p}
	d.modified(subject{kind: KindPolicy, id: environment, at: model.Position{File: file}}, changes)
	d.extend(p)
}

// extend replaces the plan with which the differ began. The new reasons for its risk come first.
func (d *differ) extend(p *Plan) {
	d.plan.RiskReasons = d.reasons()
	if d.plan.Risk == p.Risk {
		d.plan.RiskReasons = append(d.plan.RiskReasons, p.RiskReasons...)
	}
	sortReasons(d.plan.Reasons)
	*p = d.plan
}

// differ is the state of one Diff.
type differ struct {
	rules map[ruleKey]Rule
	plan  Plan
	top   []string // the changes that have the plan's risk
	more  int      // how many more changes have it
	// data has the comparisons by the folded id of their layer, and stated the fields that withStated found, by kind and folded id.
	data   map[string]*LayerData
	stated map[ruleKey]fieldList
	// ratesNewLayers is false in a first deployment, where every layer is new.
	ratesNewLayers bool
}

// subject identifies the object that changes.
type subject struct {
	kind        Kind
	id, service string
	at          model.Position
	detail      string
}

func (s subject) item() Item {
	return Item{Kind: s.kind, ID: s.id, Service: s.service, File: s.at.File, Line: s.at.Line, Column: s.at.Column, Detail: s.detail}
}

func (d *differ) added(s subject) {
	d.plan.Added = append(d.plan.Added, s.item())
	d.judge(s, changeAdded, "")
}

func (d *differ) removed(s subject) {
	d.plan.Removed = append(d.plan.Removed, s.item())
	d.judge(s, changeRemoved, "")
}

// modified collects what changed about one subject and records it once, if anything did.
func (d *differ) modified(s subject, changes []fieldChange) {
	if len(changes) == 0 {
		return
	}
	change := Change{Item: s.item()}
	listed := map[string]bool{}
	for _, c := range changes {
		if !listed[c.field] {
			listed[c.field] = true
			change.Fields = append(change.Fields, c.field)
		}
		if c.before != "" || c.after != "" {
			change.Values = append(change.Values, FieldChange{Field: c.field, Before: c.before, After: c.after})
		}
		change.Breaking = d.judgeField(s, c) || change.Breaking
	}
	d.plan.Modified = append(d.plan.Modified, change)
}

// judge applies the rule of a change and reports whether it is breaking.
func (d *differ) judge(s subject, change, detail string) bool {
	return d.judgeField(s, fieldChange{rule: change, detail: detail})
}

func (d *differ) judgeField(s subject, c fieldChange) (breaking bool) {
	rule := d.rules[ruleKey{s.kind, c.rule}]
	detail := cmp.Or(c.detail, rule.Reason)
	risk := min(rule.Risk, cmp.Or(c.atMost, rule.Risk))
	if rule.Breaking {
		d.plan.Breaking = append(d.plan.Breaking, Breaking{Kind: s.kind, ID: s.id, Reason: detail})
	}
	d.raise(s, rule.code(), risk, changeMessage(c.rule, detail))
	if c.quoted != "" && risk > model.RiskLow {
		d.plan.Reasons[len(d.plan.Reasons)-1].Message = c.quoted
	}
	return rule.Breaking
}

func changeMessage(change, detail string) string {
	switch {
	case detail != "":
		return detail
	case change == changeAdded || change == changeRemoved:
		return change
	default:
		return change + " changed"
	}
}

// raise notes a change with a risk, and raises that of the plan to it.
func (d *differ) raise(s subject, code string, risk model.Risk, message string) {
	if risk <= model.RiskLow {
		return
	}
	reason := message
	if s.kind != "" {
		reason = s.kind.Qualify(s.id) + ": " + message
	}
	d.plan.Reasons = append(d.plan.Reasons, Reason{
		Code: code, Risk: risk, Subject: s.id, Message: message, Kind: s.kind, Key: reason,
	})
	d.plan.Risks = append(d.plan.Risks, reason)
	if risk < d.plan.Risk {
		return
	}
	if risk > d.plan.Risk {
		d.plan.Risk = risk
		d.top = nil
		d.more = 0
	}
	if len(d.top) == maxRiskReasons {
		d.more++
		return
	}
	d.top = append(d.top, reason)
}

func (d *differ) reasons() []string {
	if d.more > 0 {
		return append(d.top, fmt.Sprintf("and %d more", d.more))
	}
	return d.top
}
