package plans

import (
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/model"
)

// reasonUnclassified is the code of the reasons in plans that releases before 0.5.0 have stored.
const reasonUnclassified = "unclassified"

// Reason explains one change whose risk is Medium or more.
type Reason struct {
	// Code names the kind of change, such as "layer-removed". Codes are stable; messages are not.
	Code string     `json:"code"`
	Risk model.Risk `json:"risk"`
	// Subject is the id of the layer, service, data source or setting. It is empty for the whole environment.
	Subject string `json:"subject"`
	Message string `json:"message"`
	// Rows names the first affected rows of the new file, such as "lines 12, 17 of stops.csv". It is no part of Key, so
	// lines that move reset no approval.
	Rows string `json:"rows,omitempty"`
	// Kind is that of the subject. It is not stored.
	Kind Kind `json:"-"`
	// Key is the reason's entry in Plan.Risks. It is not stored.
	Key string `json:"-"`
}

// String returns the subject and the message.
func (r Reason) String() string {
	if r.Subject == "" {
		return r.Message
	}
	return r.Subject + ": " + r.Message
}

// sortReasons puts the highest risk first, and keeps the order of equal risks.
func sortReasons(reasons []Reason) {
	slices.SortStableFunc(reasons, func(a, b Reason) int { return int(b.Risk - a.Risk) })
}

// LimitReasons returns the plan with at most limit reasons, and counts the others in OmittedReasons. The highest risks
// stay. Within a risk every code keeps its first reason, so that thousands of similar changes cannot hide a different one.
func (p Plan) LimitReasons(limit int) Plan {
	if len(p.Reasons) <= limit {
		return p
	}
	lowest := p.Reasons[limit].Risk // only the reasons with this risk compete
	start := slices.IndexFunc(p.Reasons, func(r Reason) bool { return r.Risk == lowest })
	var firsts, repeats []Reason
	seen := map[string]bool{}
	for _, r := range p.Reasons[start:] {
		switch {
		case r.Risk != lowest:
		case seen[r.Code]:
			repeats = append(repeats, r)
		default:
			firsts = append(firsts, r)
			seen[r.Code] = true
		}
	}
	p.OmittedReasons += len(p.Reasons) - limit
	p.Reasons = slices.Concat(p.Reasons[:start], firsts, repeats)[:limit:limit]
	return p
}

// WithReasons returns the plan with Reasons, which plans of releases before 0.5.0 lack. They are derived from RiskReasons,
// and have the code "unclassified".
func (p Plan) WithReasons() Plan {
	if len(p.Reasons) > 0 || p.Risk <= model.RiskLow {
		return p
	}
	p.Reasons = nil
	for _, text := range p.RiskReasons {
		if more, ok := parseMore(text); ok {
			p.OmittedReasons += more
			continue
		}
		subject, message := splitRiskReason(text)
		p.Reasons = append(p.Reasons, Reason{Code: reasonUnclassified, Risk: p.Risk, Subject: subject, Message: message})
	}
	return p
}

// parseMore reads "and 6 more".
func parseMore(text string) (int, bool) {
	text, hasPrefix := strings.CutPrefix(text, "and ")
	text, hasSuffix := strings.CutSuffix(text, " more")
	count, err := strconv.Atoi(text)
	return count, hasPrefix && hasSuffix && err == nil
}

// splitRiskReason reads "Layer roads: the layer is removed".
func splitRiskReason(text string) (subject, message string) {
	head, message, found := strings.Cut(text, ": ")
	kind, subject, _ := strings.Cut(head, " ")
	if found && slices.Contains([]Kind{KindService, KindLayer, KindDataSource, KindSetting, KindFile, KindPolicy}, Kind(kind)) {
		return subject, message
	}
	return "", text
}

// reasonNote returns what follows the message of a reason in parentheses: the code of a sign, which expectedChanges takes,
// and the risk if it is not the plan's.
func (p Plan) reasonNote(r Reason) string {
	var notes []string
	if isSign(r) {
		notes = append(notes, r.Code)
	}
	if r.Risk != p.Risk {
		notes = append(notes, r.Risk.String())
	}
	if len(notes) == 0 {
		return ""
	}
	return " (" + strings.Join(notes, ", ") + ")"
}
