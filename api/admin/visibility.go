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
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// withoutOtherEnvironments returns a response without what it quotes of environments in which the caller has no role.
// Every response passes here, so that no method can forget it.
func (c *core) withoutOtherEnvironments(caller Identity, response any) any {
	message, ok := response.(proto.Message)
	if !ok || caller.RoleIn("") == NoRole || caller.RoleIn(AllEnvironments) >= Viewer {
		return response // without a role, it is a node or a public method
	}
	state := c.Store.State()
	hidden := func(environment string) bool { return environment == "" || caller.RoleIn(environment) < Viewer }
	message = proto.Clone(message) // its lists may belong to the state
	_ = protorange.Range(message.ProtoReflect(), func(at protopath.Values) error {
		if inner, ok := at.Index(-1).Value.Interface().(protoreflect.Message); ok {
			switch m := inner.Interface().(type) {
			case *pb.Deployment:
				hideGateReason(m, state, hidden)
			case *pb.Server:
				hideServed(m, hidden)
			}
		}
		return nil
	})
	return message
}

// hideGateReason replaces the reason why a deployment waits for a hidden environment, unless it is marked as shareable.
func hideGateReason(m *pb.Deployment, state *fsm.State, hidden func(string) bool) {
	other := m.GetGate().GetEnvironment()
	if !hidden(other) {
		return
	}
	for _, test := range m.GetGate().GetTests() {
		test.Results = nil
	}
	message := "waits for " + other + "; people with a role there see why"
	shareable := false
	if d := state.Deployment(m.GetId()); d != nil && d.State.Waiting() {
		if w, closed := gateWait(state, d); closed && w.shareable {
			message = w.message
			shareable = true
		}
	}
	if !shareable && m.GetGate() != nil {
		m.Gate.TrialEndsAt = nil // it tells whether the other environment is healthy
	}
	if reason := m.GetGate().GetWaitingFor(); reason != "" { // it may be any one of the deployment's reasons
		m.WaitingFor = strings.Replace(m.GetWaitingFor(), reason, message, 1)
		m.Gate.WaitingFor = message
	} else if m.GetWaitingCode() == waitGate || m.GetWaitingCode() == waitGateClosed {
		m.WaitingFor = message
	}
}

// hideServed removes what a node reports about some environments. Its warnings are free text of any release, so only those
// stay that begin with the name of a visible environment. Notices are written for their caller: see serverView.hidden.
func hideServed(m *pb.Server, hidden func(string) bool) {
	m.Serves = slices.DeleteFunc(m.Serves, func(s *pb.ServedBy) bool { return hidden(s.GetEnvironment()) })
	all := len(m.Warnings)
	m.Warnings = slices.DeleteFunc(m.Warnings, func(line string) bool {
		name, _, _ := strings.Cut(line, ": ")
		return hidden(name)
	})
	if len(m.Warnings) < all {
		m.Warnings = append(m.Warnings, "has warnings that people with a role in every environment see")
	}
}

// withheldFiles returns the paths of the files of a version whose text plans do not show. Of those that are no configuration
// of its environment, these are the common ones, which another environment may keep private, and all that may hold features.
func withheldFiles(model *model.Model, files map[string][]byte) map[string]bool {
	withheld := map[string]bool{}
	if model == nil {
		for name := range files {
			withheld[name] = true
		}
		return withheld
	}
	for name := range files {
		withheld[name] = parser.InDataFolder(model.Environment, name)
	}
	for _, f := range model.DataFiles() { // the other version may have the same file without naming it
		withheld[f.Path] = true
	}
	for _, f := range model.Files {
		if mayHoldFeatures(f.Path, files[f.Path]) || !strings.HasPrefix(f.Path, "environments/"+model.Environment+"/") {
			withheld[f.Path] = true
		}
	}
	return withheld
}

func mayHoldFeatures(name string, content []byte) bool {
	endings := []string{".geojson", ".topojson", ".ndjson", ".jsonl", ".csv", ".tsv", ".psv", ".tab", ".wkt", ".dbf", ".kml", ".gml", ".gpx"}
	return slices.Contains(endings, strings.ToLower(path.Ext(name))) ||
		slices.ContainsFunc([]string{`"Feature"`, `"features"`, `"Topology"`}, func(word string) bool { return bytes.Contains(content, []byte(word)) })
}
