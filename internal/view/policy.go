package view

import (
	"encoding/json"
	"fmt"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// EffectivePolicy is the policy in effect for an environment, and where it comes from.
type EffectivePolicy struct {
	// Values has the keys of a policy file.
	Values json.RawMessage `json:"values"`
	// Source is repository or settings.
	Source string `json:"source"`
	Commit string `json:"commit,omitempty"`
	// Retained means that a rollback kept it, so it is not the policy of the active version.
	Retained bool `json:"retained"`
}

// newEffectivePolicy converts a policy, which may be nil.
func newEffectivePolicy(m *pb.EffectivePolicy) *EffectivePolicy {
	if m == nil {
		return nil
	}
	p := &EffectivePolicy{Source: m.GetSource(), Commit: m.GetCommit(), Retained: m.GetRetained()}
	if values := []byte(m.GetPolicyJson()); json.Valid(values) { // a retired environment may have none
		p.Values = values
	}
	return p
}

// Origin says in words where the policy comes from.
func (p *EffectivePolicy) Origin() string {
	if p.Commit == "" {
		return "the cluster's settings"
	}
	return "the repository, commit " + Short(p.Commit)
}

// Flat returns the policy's keys with their values, sorted. Nested keys have names like after.healthyFor.
func (p *EffectivePolicy) Flat() ([]Setting, error) {
	if p.Values == nil {
		return nil, nil
	}
	var tree map[string]any
	if err := json.Unmarshal(p.Values, &tree); err != nil {
		return nil, fmt.Errorf("read the policy: %w", err)
	}
	list, err := flatten("", tree, nil)
	for i := range list {
		list[i].Key = strings.TrimPrefix(list[i].Key, ".")
	}
	return list, err
}
