package sharedsettings

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

var errNoEnvironment = errors.New("the settings name no environment")

// merge returns the settings in effect with some keys taken from files. Each key must differ from its file. merge fails if
// the result is invalid, although each of the files is valid.
func merge(inEffect *file, sources map[string]*file) (*pb.SettingsValue, error) {
	merged := proto.CloneOf(inEffect.settings)
	for _, key := range slices.Sorted(maps.Keys(sources)) {
		source := sources[key]
		e, found := source.entries[key]
		if !found {
			e = inEffect.entries[key]
		}
		e.copy(merged, source.settings)
	}
	if len(merged.GetEnvironments()) == 0 {
		return nil, errNoEnvironment
	}
	for _, e := range merged.GetEnvironments() {
		if e.GetVerification().GetMode() == "" {
			e.Verification = nil
		}
		before := named(inEffect.settings.GetEnvironments(), e.GetName())
		if bytes.Equal(e.GetPolicy().GetCanonical(), before.GetPolicy().GetCanonical()) {
			continue
		}
		if err := normalisePolicy(e); err != nil {
			return nil, fmt.Errorf("GitOps.DeploymentPolicies.%s: %w", e.GetName(), err)
		}
	}
	return merged, CheckGates(merged)
}

// normalisePolicy derives the whole of an environment's policy from its text.
func normalisePolicy(e *pb.EnvironmentValue) error {
	p, err := policy.FromNormalised(e.GetPolicy().GetCanonical())
	if err != nil {
		return err
	}
	e.Policy, err = p.Value()
	return err
}

// CheckGates refuses a gate that can never open.
func CheckGates(value *pb.SettingsValue) error {
	known := map[string]policy.Follower{}
	for _, e := range value.GetEnvironments() {
		known[e.GetName()] = policy.Follower{Branch: e.GetBranch(), After: e.GetPolicy().GetAfter().GetEnvironment()}
	}
	for _, e := range value.GetEnvironments() {
		if why := policy.Misfit(e.GetName(), known); why != "" {
			return fmt.Errorf("GitOps.DeploymentPolicies.%s.After: %s", e.GetName(), why)
		}
	}
	return nil
}

// namedMessage is an environment or a notification target.
type namedMessage interface {
	proto.Message
	GetName() string
}

// named returns the item of a list that has a name, or nil.
func named[M namedMessage](list []M, name string) (found M) {
	if i := slices.IndexFunc(list, func(m M) bool { return m.GetName() == name }); i >= 0 {
		return list[i]
	}
	return found
}

// copyNamed adds the item with a name to dst if src has it, and otherwise removes it.
func copyNamed[M namedMessage](dst, src []M, name string) []M {
	hasName := func(m M) bool { return m.GetName() == name }
	dst = slices.DeleteFunc(dst, hasName)
	if i := slices.IndexFunc(src, hasName); i >= 0 {
		dst = append(dst, proto.CloneOf(src[i]))
	}
	return dst
}

func copyField(dst, src proto.Message, field protoreflect.FieldDescriptor) {
	dst.ProtoReflect().Clear(field)
	if src.ProtoReflect().Has(field) {
		dst.ProtoReflect().Set(field, src.ProtoReflect().Get(field))
	}
}

func copyIdentity(dst, src *pb.SettingsValue, name string) {
	identity, found := src.GetIdentities()[name]
	switch {
	case !found:
		delete(dst.Identities, name)
	case dst.Identities == nil:
		dst.Identities = map[string]string{name: identity}
	default:
		dst.Identities[name] = identity
	}
}

func setVerification(e *pb.EnvironmentValue, mode string, everyCommit bool) {
	e.Verification = &pb.VerificationValue{Mode: mode, EveryCommit: everyCommit}
}

// copyRule changes only the text of a policy. normalisePolicy has to follow.
func copyRule(dst, src *pb.EnvironmentValue, rule string) {
	dst.Policy = &pb.PolicyValue{Canonical: copyMember(dst.GetPolicy().GetCanonical(), src.GetPolicy().GetCanonical(), rule)}
}

// copyRuleField is like copyRule, for one field of a rule that both policies have.
func copyRuleField(dst, src *pb.EnvironmentValue, rule, field string) {
	rules, _ := rulesOf(dst)
	wanted, _ := rulesOf(src)
	rules[rule] = copyMember(rules[rule], wanted[rule], field)
	text, _ := json.Marshal(rules) // the values were parsed as JSON
	dst.Policy = &pb.PolicyValue{Canonical: text}
}

// copyMember returns the JSON object dst with one member as it is in src.
func copyMember(dst, src []byte, name string) []byte {
	members, _ := membersOf(dst)
	wanted, _ := membersOf(src)
	delete(members, name)
	if value, found := wanted[name]; found {
		members[name] = value
	}
	text, _ := json.Marshal(members) // the values were parsed as JSON
	return text
}
