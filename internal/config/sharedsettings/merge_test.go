package sharedsettings

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// fill sets every field of a message.
func fill(m protoreflect.Message) {
	scalar := func(field protoreflect.FieldDescriptor) protoreflect.Value {
		return protoreflect.ValueOf(map[protoreflect.Kind]any{
			protoreflect.StringKind: "text", protoreflect.BytesKind: []byte("{}"), protoreflect.BoolKind: true,
			protoreflect.Int64Kind: int64(field.Number()), protoreflect.Uint32Kind: uint32(field.Number()),
			protoreflect.EnumKind: protoreflect.EnumNumber(1),
		}[field.Kind()])
	}
	for i := range m.Descriptor().Fields().Len() {
		field := m.Descriptor().Fields().Get(i)
		switch {
		case field.IsMap():
			m.Mutable(field).Map().Set(scalar(field.MapKey()).MapKey(), scalar(field.MapValue()))
		case field.IsList() && field.Message() != nil:
			fill(m.Mutable(field).List().AppendMutable().Message())
		case field.IsList():
			m.Mutable(field).List().Append(scalar(field))
		case field.Message() != nil:
			fill(m.Mutable(field).Message())
		default:
			m.Set(field, scalar(field))
		}
	}
}

// Following one key writes all settings again, so a field that ValueOf forgets would be lost.
func TestValueOfKeepsEveryField(t *testing.T) {
	want := &pb.SettingsValue{}
	fill(want.ProtoReflect())
	if got := ValueOf(fsm.SettingsOf(want)); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func environment(t *testing.T, name, rules string) *pb.EnvironmentValue {
	t.Helper()
	p, err := policy.FromNormalised([]byte("{" + rules + "}"))
	if err != nil {
		t.Fatal(err)
	}
	value, err := p.Value()
	if err != nil {
		t.Fatal(err)
	}
	return &pb.EnvironmentValue{Name: name, Branch: "main", Policy: value}
}

func fileOf(v *pb.SettingsValue) *file { return newFile(fsm.SettingsOf(v)) }

func TestMergeCopiesEachKeyAlone(t *testing.T) {
	plain := &pb.SettingsValue{
		Environments:  []*pb.EnvironmentValue{environment(t, "a", ""), environment(t, "b", "")},
		Notifications: []*pb.NotificationValue{{Name: "text"}},
	}
	full := &pb.SettingsValue{}
	fill(full.ProtoReflect())
	full.Notifications = append(full.Notifications, &pb.NotificationValue{Name: "second"})
	full.Environments = []*pb.EnvironmentValue{
		environment(t, "a", "minimumApprovers: 2, allowedDays: [Monday], after: {environment: b}"), environment(t, "b", ""), environment(t, "c", ""),
	}
	full.Environments[0].Verification = &pb.VerificationValue{Mode: "required"}
	for _, pair := range [][2]*pb.SettingsValue{{plain, full}, {full, plain}} {
		from := fileOf(pair[0])
		to := fileOf(pair[1])
		keys := Diff(from.settings, to.settings)
		if len(keys) != 34 { // 15 general ones, 13 fields of a target, a target, an environment, 3 rules and the mode
			t.Fatalf("%d keys: %q", len(keys), keys)
		}
		for _, key := range keys {
			merged, err := merge(from, map[string]*file{key: to})
			if err != nil {
				t.Fatalf("%s: %v", key, err)
			}
			if changed := Diff(from.settings, merged); !slices.Equal(changed, []string{key}) || slices.Contains(Diff(merged, to.settings), key) {
				t.Errorf("%s changes %q", key, changed)
			}
		}
	}
}

func TestMergeRefusesWhatNoFileCouldSay(t *testing.T) {
	inEffect := fileOf(&pb.SettingsValue{Environments: []*pb.EnvironmentValue{environment(t, "a", "after: {environment: b}"), environment(t, "b", "")}})
	other := fileOf(&pb.SettingsValue{Environments: []*pb.EnvironmentValue{environment(t, "c", "")}})
	for name, sources := range map[string]map[string]*file{
		"a gate without its source": {"GitOps.Environments.b": other},
		"no environment":            {"GitOps.Environments.a": other, "GitOps.Environments.b": other},
	} {
		if _, err := merge(inEffect, sources); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
