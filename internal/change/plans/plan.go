package plans

import (
	"encoding/json"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
)

// Plan lists the differences between two models, with their risk. Its JSON is stable.
type Plan struct {
	// ID is what an approval names. Only the plan of a deployment that waits has one, and it is not stored.
	ID          string `json:"planId,omitempty"`
	Environment string `json:"environment"`
	// ConfigurationOf is the other environment if the plan compares two of them at one commit, see Promotion.
	ConfigurationOf string     `json:"configurationOf,omitempty"`
	FromCommit      string     `json:"fromCommit"` // empty: the first deployment; set by the caller, as is ToCommit
	ToCommit        string     `json:"toCommit"`
	Risk            model.Risk `json:"risk"`
	RiskReasons     []string   `json:"riskReasons"` // the first few changes that have the plan's risk, if it is not Low
	Reasons         []Reason   `json:"reasons"`     // every change whose risk is Medium or more, the highest risk first
	Breaking        []Breaking `json:"breaking"`
	Added           []Item     `json:"added"`
	Modified        []Change   `json:"modified"`
	Removed         []Item     `json:"removed"`
	Migrations      []string   `json:"migrations"`
	Removal         Removal    `json:"removal"`
	// OmittedReasons counts the reasons that LimitReasons has left out.
	OmittedReasons int `json:"omittedReasons,omitempty"`
	// Risks names every change whose risk is Medium or more. Deployments store only a hash of each entry, by which later
	// plans recognize the risks that were approved. The wording of a released entry must therefore never change.
	Risks []string `json:"-"`
	// Warnings are those of the checks of the new configuration and its data. The caller adds them to those of Diff.
	Warnings []string `json:"warnings,omitempty"`
	// ExistingWarnings are those of Warnings that the earlier version has too.
	ExistingWarnings []string `json:"existingWarnings,omitempty"`
	// Suggestions have the configuration with which the layers that have change limits would let this change pass.
	Suggestions []Suggestion `json:"suggestions,omitempty"`
	// Commits are those since FromCommit that change the environment, newest first. The caller sets them; they are missing
	// if nothing was deployed before.
	Commits []PlannedCommit `json:"commits,omitempty"`
	// EstimatedDurationSeconds is set by the caller from earlier deployments; 0 is unknown.
	EstimatedDurationSeconds int `json:"estimatedDurationSeconds"`
}

// PlannedCommit is one of the commits that a plan deploys.
type PlannedCommit struct {
	Commit  string `json:"commit"`
	Author  string `json:"author"`
	Message string `json:"message"` // its first line
}

// Item is something added or removed.
type Item struct {
	Kind    Kind   `json:"kind"`
	ID      string `json:"id"`                // of a file, its path; of a setting, its name like Ogc.MaxLimit
	Service string `json:"service,omitempty"` // of a layer
	File    string `json:"file"`
	// Line and Column are the place of the change, counted from 1. For something that is removed, they are the place in
	// the old file. They are 0 for a whole file.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
	// Detail has in words the columns that a layer publishes, or the values of a setting that is added or removed.
	Detail string `json:"detail,omitempty"`
	// Data says how the features of a layer change; nil if they do not, or if the layer reads a GeoJSON file on the nodes.
	Data *datachange.Summary `json:"data,omitempty"`
}

// Position returns the place of the item.
func (i Item) Position() model.Position {
	return model.Position{File: i.File, Line: i.Line, Column: i.Column}
}

// Change is something modified.
type Change struct {
	Item
	Fields   []string `json:"fields"` // in a fixed order; never values
	Breaking bool     `json:"breaking"`
	// Values has the values of those fields for which the plan shows them, such as those of the policy and of settings.
	Values []FieldChange `json:"values,omitempty"`
}

// Breaking is one reason why clients can fail after the change.
type Breaking struct {
	Kind   Kind   `json:"kind"`
	ID     string `json:"id"`
	Reason string `json:"reason"`
}

// Removal counts the services and layers that are removed. One that is renamed counts as removed.
type Removal struct {
	ServicesBefore  int `json:"servicesBefore"`
	ServicesRemoved int `json:"servicesRemoved"`
	LayersBefore    int `json:"layersBefore"`
	LayersRemoved   int `json:"layersRemoved"`
}

// LayerFraction returns the removed part of all layers, 0 to 1; 0 if there were none.
func (r Removal) LayerFraction() float64 { return fraction(r.LayersRemoved, r.LayersBefore) }

// ServiceFraction returns the removed part of all services, 0 to 1; 0 if there were none.
func (r Removal) ServiceFraction() float64 { return fraction(r.ServicesRemoved, r.ServicesBefore) }

// Mass reports whether more than half of the layers are removed.
func (r Removal) Mass() bool { return 2*r.LayersRemoved > r.LayersBefore }

func fraction(part, whole int) float64 {
	if whole == 0 {
		return 0
	}
	return float64(part) / float64(whole)
}

// Empty reports whether nothing changes.
func (p Plan) Empty() bool { return len(p.Added)+len(p.Modified)+len(p.Removed) == 0 }

// NewWarnings returns the Warnings that the change introduces or makes worse.
func (p Plan) NewWarnings() []string {
	existing := make(map[string]bool, len(p.ExistingWarnings))
	for _, warning := range p.ExistingWarnings {
		existing[warning] = true
	}
	return slices.DeleteFunc(slices.Clone(p.Warnings), func(warning string) bool { return existing[warning] })
}

// MarshalJSON writes empty lists as [], never as null.
func (p Plan) MarshalJSON() ([]byte, error) {
	type plain Plan
	out := plain(p)
	out.RiskReasons = present(out.RiskReasons)
	out.Reasons = present(out.Reasons)
	out.Breaking = present(out.Breaking)
	out.Added = present(out.Added)
	out.Modified = present(out.Modified)
	out.Removed = present(out.Removed)
	out.Migrations = present(out.Migrations)
	if p.Risk == 0 {
		return json.Marshal(struct {
			plain
			Risk string `json:"risk"`
		}{out, unknownRisk})
	}
	return json.Marshal(out)
}

// unknownRisk is shown in place of the risk level if a plan's risk was never computed.
const unknownRisk = "Unknown"

func (p Plan) riskText() string {
	if p.Risk == 0 {
		return unknownRisk
	}
	return p.Risk.String()
}

// isUnknown reports whether this is the plan of a commit that failed before its changes could be compared.
func (p Plan) isUnknown() bool { return p.Risk == 0 && p.Empty() }

func present[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
