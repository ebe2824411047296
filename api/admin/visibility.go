package admin

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// withoutOtherEnvironments returns an answer without what it quotes of environments in which the caller has no role. Every
// answer passes here, so that no method can forget it.
func (c *core) withoutOtherEnvironments(caller Identity, answer any) any {
	message, ok := answer.(proto.Message)
	if !ok || caller.RoleIn("") == NoRole || caller.RoleIn(AllEnvironments) >= Viewer {
		return answer // without a role, it is a node or a public method
	}
	state := c.Store.State()
	hidden := func(environment string) bool { return caller.RoleIn(environment) < Viewer }
	message = proto.Clone(message) // its lists may belong to the state
	_ = protorange.Range(message.ProtoReflect(), func(at protopath.Values) error {
		if inner, ok := at.Index(-1).Value.Interface().(protoreflect.Message); ok {
			switch m := inner.Interface().(type) {
			case *pb.Deployment:
				hideGateReason(m, state, hidden)
			case *pb.GateStatus:
				if hidden(m.GetEnvironment()) {
					m.WaitingFor, m.ReplacedBy = withoutCircumstances(m.GetWaitingFor()), nil
				}
			case *pb.Server:
				hideServed(m, state, hidden)
			}
		}
		return nil
	})
	return message
}

// hideGateReason removes the other environment's own words from the reason why a deployment waits for it.
func hideGateReason(m *pb.Deployment, state *fsm.State, hidden func(string) bool) {
	if m.GetWaitingCode() != fsm.ReasonGate && m.GetWaitingCode() != closed {
		return
	}
	if d := state.Deployment(m.GetId()); d != nil && d.Gate() != nil && !hidden(d.Gate().Environment) {
		return
	}
	m.WaitingFor = withoutCircumstances(m.GetWaitingFor())
}

// withoutCircumstances cuts what gateOf puts after a comma.
func withoutCircumstances(words string) string {
	if what, _, found := strings.Cut(words, ", "); found {
		return what + "; people with a role there see why"
	}
	return words
}

// hideServed removes what a node reports about some environments. Such lines begin with the environment's name and a colon.
func hideServed(m *pb.Server, state *fsm.State, hidden func(string) bool) {
	m.Serves = slices.DeleteFunc(m.Serves, func(s *pb.ServedBy) bool { return hidden(s.GetEnvironment()) })
	for _, lines := range [][]string{m.GetNotices(), m.GetWarnings()} {
		for i, line := range lines {
			if name, _, found := strings.Cut(line, ": "); found && state.Environment(name) != nil && hidden(name) {
				lines[i] = name + ": people with a role there see what is wrong"
			}
		}
	}
}

// withheldFiles returns the paths of the files of a version whose text plans do not show. Of those that are no configuration
// of its environment, these are the common ones, which another environment may keep private, and all that may hold features.
func withheldFiles(model *catalog.Model, files map[string][]byte) map[string]bool {
	withheld := map[string]bool{}
	if model == nil {
		for name := range files {
			withheld[name] = true
		}
		return withheld
	}
	for name := range files {
		withheld[name] = catalog.InDataFolder(model.Environment, name)
	}
	for _, f := range model.Files {
		isData := slices.Contains([]string{".geojson", ".csv", ".tsv", ".dbf", ".kml", ".gml", ".gpx"}, strings.ToLower(path.Ext(f.Path))) ||
			bytes.Contains(files[f.Path], []byte(`"Feature"`))
		if isData || !strings.HasPrefix(f.Path, "environments/"+model.Environment+"/") {
			withheld[f.Path] = true
		}
	}
	return withheld
}
