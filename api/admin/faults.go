package admin

import (
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// faultKinds has the name of each kind in the state and in the API.
var faultKinds = []string{
	attention.FaultNode:     fsm.FaultNode,
	attention.FaultFile:     fsm.FaultFile,
	attention.FaultDatabase: fsm.FaultDatabase,
	attention.FaultCopy:     fsm.FaultCopy,
}

// faultsOf returns the faults of a node in an environment, one for each layer. Before format 6 the state has only their text.
func faultsOf(n *fsm.Node, served fsm.Served, readsDatabase func(layer string) bool) []attention.Fault {
	recorded := n.FaultsIn(served.Environment)
	if len(recorded) == 0 {
		return attention.DecodeFaults(served.Environment, served.Message, readsDatabase)
	}
	var faults []attention.Fault
	for _, f := range recorded {
		fault := attention.Fault{
			Kind: attention.FaultKind(max(0, slices.Index(faultKinds, f.Kind))), Environment: f.Environment,
			Source: f.Source, Partial: f.Partial,
			// Without the name, the data sources of one server share a cause.
			Cause: strings.TrimPrefix(f.Message, "data source "+strconv.Quote(f.Source)+": "),
		}
		if len(f.Layers) == 0 {
			faults = append(faults, fault)
		}
		for _, layer := range f.Layers {
			fault.Layer = layer
			faults = append(faults, fault)
		}
	}
	return faults
}

// faultMessages returns the faults that the available voters have in the active version, merged by cause.
func faultMessages(state *fsm.State, e *fsm.Environment) (messages []*pb.ServingFault) {
	if e.Active == nil {
		return nil
	}
	isDatabase := readsDatabase(state, e)
	byCause := map[attention.Fault]*pb.ServingFault{}
	for n := range state.Nodes() {
		served, _ := n.Serving(e.Name)
		if !n.Available || !n.Voter || served.Healthy || !isActive(served, e) {
			continue
		}
		for _, f := range faultsOf(n, served, isDatabase) {
			cause := attention.Fault{Kind: f.Kind, Source: f.Source, Cause: f.Cause, Partial: f.Partial}
			m := byCause[cause]
			if m == nil {
				m = &pb.ServingFault{Kind: faultKinds[f.Kind], Source: f.Source, Message: f.Cause, Partial: f.Partial}
				byCause[cause] = m
				messages = append(messages, m)
			}
			m.Nodes = append(m.Nodes, n.ID)
			m.Truncated = m.GetTruncated() || f.Truncated
			if f.Layer != "" {
				m.Layers = append(m.Layers, f.Layer)
			}
		}
	}
	for _, m := range messages {
		slices.Sort(m.Layers)
		m.Layers = slices.Compact(m.Layers)
		m.Nodes = slices.Compact(m.Nodes)
	}
	return messages
}

// rowFindingMessages returns the confirmed findings about the rows of an environment's database layers.
func rowFindingMessages(state *fsm.State, environment string) (messages []*pb.RowFinding) {
	for rows := range state.WatchedLayers(environment) {
		for _, f := range rows.Findings {
			messages = append(messages, &pb.RowFinding{Layer: rows.Layer, Code: f.Code, Message: f.Message})
		}
	}
	return messages
}
