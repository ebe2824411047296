package admin

import (
	"bytes"
	"path"
	"regexp"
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
				hideGateReason(m, hidden)
			case *pb.Server:
				hideServed(m, state, hidden)
			}
		}
		return nil
	})
	return message
}

// ownChanges matches the circumstances of a wait that only say what became of the deployment's own changes.
var ownChanges = regexp.MustCompile(`^which (refused|replaced|skipped|is not) `)

// hideGateReason removes the other environment's own words from the reason why a deployment waits for it.
func hideGateReason(m *pb.Deployment, hidden func(string) bool) {
	gate := m.GetGate()
	what, circumstances, found := strings.Cut(gate.GetWaitingFor(), ", ") // as gateOf writes it
	if !found || !hidden(gate.GetEnvironment()) || ownChanges.MatchString(circumstances) {
		return
	}
	gate.WaitingFor = what + "; people with a role there see why"
	if m.GetWaitingCode() == fsm.ReasonGate || m.GetWaitingCode() == closed {
		m.WaitingFor = gate.GetWaitingFor()
	}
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
