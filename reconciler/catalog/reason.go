package catalog

import "slices"

// Reason explains one change whose risk is Medium or more.
type Reason struct {
	// Code names the kind of change, such as "layer-removed". Codes are stable; messages are not.
	Code string `json:"code"`
	Risk Risk   `json:"risk"`
	// Subject is the id of the layer, service, data source or setting. It is empty for the whole environment.
	Subject string `json:"subject"`
	Message string `json:"message"`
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
