package policy

import (
	"encoding/json"
	"fmt"
	"time"
)

type normalHours struct {
	Start string `json:"start"`
	End   string `json:"end"`
}

type normalBlackout struct {
	From   string `json:"from"`
	To     string `json:"to"`
	Reason string `json:"reason"`
}

// Normalise returns the canonical form of the policy: an entry of a policy file with every key, in JSON. Policies with
// the same meaning have the same bytes on every machine. ParseEnvironment can read them. Normalise fails only for a
// Policy that was not made by Default or Resolve.
func (p Policy) Normalise() ([]byte, error) {
	content := []byte{'{'}
	for _, k := range keys() {
		value := k.write(&p)
		if value == nil {
			continue
		}
		encoded, err := json.Marshal(value)
		if err != nil {
			return nil, fmt.Errorf("normalise policy: %s: %w", k.name, err)
		}
		if len(content) > 1 {
			content = append(content, ',')
		}
		content = append(append(content, `"`+k.name+`":`...), encoded...)
	}
	return append(content, '}'), nil
}

// FromNormalised reads a policy that Normalise wrote. If the content is invalid, the error wraps a model.Problem.
func FromNormalised(content []byte) (Policy, error) {
	override, problems := ParseEnvironment("policy", "", content)
	if len(problems) > 0 {
		return Policy{}, fmt.Errorf("read normalised policy: %w", problems[0])
	}
	p, err := Resolve("", &override, nil)
	p.statesDefaultLossRule = override.RemovedFeaturesRisk != nil && p.RemovedFeaturesRisk.IsDefault()
	return p, err
}

func canonicalDays(w Window) any {
	if w.everyDay() {
		return nil
	}
	var names []string
	for _, day := range w.Days {
		names = append(names, day.String())
	}
	return names
}

func canonicalHours(w Window) any {
	if w.allDay() {
		return nil
	}
	return normalHours{Start: clock(w.Start), End: clock(w.End)}
}

func canonicalBlackouts(w Window) any {
	if len(w.Blackouts) == 0 {
		return nil
	}
	var list []normalBlackout
	for _, b := range w.Blackouts {
		list = append(list, normalBlackout{
			From: b.From.UTC().Format(time.RFC3339Nano), To: b.To.UTC().Format(time.RFC3339Nano), Reason: b.Reason,
		})
	}
	return list
}

// clock writes minutes since midnight as HH:MM.
func clock(minute int) string { return fmt.Sprintf("%02d:%02d", minute/60, minute%60) }
