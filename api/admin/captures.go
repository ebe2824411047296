package admin

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// capturePoll limits how long ListCapturedTables waits for a change.
	capturePoll = 5 * time.Second
	// captureNodeTimeout limits how long it waits for the nodes.
	captureNodeTimeout = time.Second
)

// captures is the CaptureService.
type captures struct {
	pb.UnimplementedCaptureServiceServer
	*core

	// versions has the active versions, whose layers name the tables.
	versions *planning.Versions
}

// ListCapturedTables returns each table with its published and its waiting capture.
func (s *captures) ListCapturedTables(ctx context.Context, r *pb.ListCapturedTablesRequest) (*pb.ListCapturedTablesResponse, error) {
	var c check
	c.optionalName("environment", r.GetEnvironment())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.readEnvironment(ctx, r.GetEnvironment(), r.GetConsistency())
	if err != nil {
		return nil, err
	}
	listed := func(env *fsm.Environment) bool {
		return !env.Retired && identityOf(ctx).sees(env.Name) && (r.GetEnvironment() == "" || env.Name == r.GetEnvironment())
	}
	if r.GetAfterIndex() > 0 {
		state = s.awaitChange(ctx, state, func(env *fsm.Environment) bool { return listed(env) && env.Changed > r.GetAfterIndex() })
	}
	response := &pb.ListCapturedTablesResponse{AppliedIndex: state.Index()}
	for env := range state.Environments() {
		if listed(env) {
			response.Tables = append(response.Tables, s.tableMessages(state, env)...)
		}
	}
	if r.GetAskNodes() && s.Nodes != nil && len(response.GetTables()) > 0 {
		s.addNodeFacts(ctx, state, response.GetTables())
	}
	return response, nil
}

// readEnvironment returns a state after it has checked that the caller may read an environment, unless the name is empty.
func (s *captures) readEnvironment(ctx context.Context, name string, consistency pb.Consistency) (*fsm.State, error) {
	if name == "" {
		return s.read(ctx, consistency)
	}
	if _, err := s.mayRead(ctx, name); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, consistency)
	if err == nil {
		_, err = findEnvironment(state, name)
	}
	return state, err
}

// awaitChange returns the first state in which an environment has changed, or the newest one after capturePoll.
func (s *captures) awaitChange(ctx context.Context, state *fsm.State, changed func(*fsm.Environment) bool) *fsm.State {
	ctx, cancel := context.WithTimeout(ctx, capturePoll)
	defer cancel()
	for !slices.ContainsFunc(slices.Collect(state.Environments()), changed) {
		next, err := s.Store.Wait(ctx, state.Index()+1)
		if err != nil {
			break
		}
		state = next
	}
	return state
}

func (s *captures) activeTables(state *fsm.State, env *fsm.Environment) []*capture.Table {
	defer s.versions.Prune(state)
	tables, _ := capture.Active(s.versions, state, env) // without the version, tables are known by their names alone
	return tables
}

func (s *captures) tableMessages(state *fsm.State, env *fsm.Environment) (list []*pb.CapturedTable) {
	active := s.activeTables(state, env)
	for t := range state.CapturedTables(env.Name) {
		unused := t.Use == nil && (t.Previous != nil || t.Dormant) && t.Waiting == "" && t.Requested == t.Answered
		if unused && !listsUnusedTable(state, t) {
			continue
		}
		m := capturedTableMessage(state, t)
		m.Unused = unused
		if table := capture.Named(active, t.Name); table != nil {
			for _, layer := range table.Layers {
				m.Layers = append(m.Layers, layer.ID)
			}
		} else {
			m.Layers = t.Layers
		}
		list = append(list, m)
	}
	return list
}

// listsUnusedTable reports whether to list a table that no layer reads any more. The table is listed if the cluster
// still retains the file of its last capture. It is also listed if a capture was rejected or rolled back, so that the
// next one needs approval. A table is never listed if its former layers read another captured table, for example
// because their data source was renamed.
func listsUnusedTable(state *fsm.State, t *fsm.CapturedTable) bool {
	retained := t.Previous != nil && state.Capture(t.Previous.CaptureID) != nil && state.Capture(t.Previous.CaptureID).Retained
	return len(t.Layers) > 0 && (retained || t.Rejected != "" || t.AfterRollback)
}

// addNodeFacts adds what is not replicated: the reads that changed nothing, and which captures each node serves.
func (s *captures) addNodeFacts(ctx context.Context, state *fsm.State, tables []*pb.CapturedTable) {
	ctx, cancel := context.WithTimeout(ctx, captureNodeTimeout)
	defer cancel()
	nodes := slices.DeleteFunc(slices.Collect(state.Nodes()), func(n *fsm.Node) bool { return !n.Available })
	responses := make([]*pb.GetNodeStatusResponse, len(nodes))
	var calls sync.WaitGroup
	for i, n := range nodes {
		calls.Go(func() { responses[i], _ = s.Nodes.NodeStatus(ctx, n.ID) }) // GetStatus reports a node that does not respond
	}
	calls.Wait()
	for i, response := range responses {
		served := map[[2]string]*pb.ServedCapture{}
		for _, c := range response.GetCaptures() {
			served[[2]string{c.GetEnvironment(), c.GetTable()}] = c
		}
		for _, t := range tables {
			own := served[[2]string{t.GetEnvironment(), t.GetName()}]
			if own.GetLastReadMs() > milliseconds(t.GetLastReadAt()) {
				t.LastReadAt = timestamp(own.GetLastReadMs())
			}
			if response != nil && own.GetCaptureId() != t.GetPublished().GetId() {
				t.LaggingNodes = append(t.LaggingNodes, nodes[i].ID)
			}
		}
	}
}

// findSubject looks up the tables that a layer reads or has ever read. `layer` is a layer id or a table name.
func (s *captures) findSubject(state *fsm.State, environment, layer string) (*capture.Subject, error) {
	defer s.versions.Prune(state)
	if subject := capture.Find(s.versions, state, state.Environment(environment), layer); subject != nil {
		return subject, nil
	}
	return nil, s.notCaptured(state, environment, layer)
}

// findCaptured is like findSubject, but fails if the layer has never been captured.
func (s *captures) findCaptured(state *fsm.State, environment, layer string) (*capture.Subject, error) {
	subject, err := s.findSubject(state, environment, layer)
	if err == nil && !subject.WasCaptured() {
		return nil, s.notCaptured(state, environment, layer)
	}
	return subject, err
}

func (s *captures) notCaptured(state *fsm.State, environment, layer string) error {
	var known []string
	for _, table := range s.activeTables(state, state.Environment(environment)) {
		for _, l := range table.Layers {
			known = append(known, l.ID)
		}
	}
	p := unknown("captured layer", layer, nearest(layer, slices.Values(known))).(*problem) //nolint:errorlint // it is never wrapped
	p.reason = fsm.CodeNotCaptured
	return p
}

// notServed returns the error for a command that only works on a layer which the active version serves from captures.
func notServed(layer, remedy string) error {
	return &problem{failure: Precondition, reason: fsm.CodeNotCaptured,
		message: fmt.Sprintf("layer %q is disabled, removed or no longer captured: %s", layer, remedy)}
}

// ListCaptures returns the history of the table that a layer reads.
func (s *captures) ListCaptures(ctx context.Context, r *pb.ListCapturesRequest) (*pb.ListCapturesResponse, error) {
	var c check
	c.name("environment", r.GetEnvironment())
	c.name("layer", r.GetLayer())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.readEnvironment(ctx, r.GetEnvironment(), r.GetConsistency())
	if err != nil {
		return nil, err
	}
	subject, err := s.findCaptured(state, r.GetEnvironment(), r.GetLayer())
	if err != nil {
		return nil, err
	}
	response := &pb.ListCapturesResponse{AppliedIndex: state.Index()}
	layers := limitedLayers(subject.Active, r.GetLayer())
	for _, layer := range layers {
		response.Limits = append(response.Limits, layer.messages()...)
	}
	history := subject.Captures(state)
	response.Suggestions = suggestionMessages(state, r.GetEnvironment(), layers, history)
	for _, one := range history {
		m := captureMessage(state, one)
		m.Changes = changeMessages(one, layers)
		response.Captures = append(response.Captures, m)
	}
	return response, nil
}

// GetCapture returns a capture with its plan.
func (s *captures) GetCapture(ctx context.Context, r *pb.GetCaptureRequest) (*pb.GetCaptureResponse, error) {
	var c check
	c.name("id", r.GetId())
	if err := c.err(); err != nil {
		return nil, err
	}
	state, err := s.read(ctx, r.GetConsistency())
	if err != nil {
		return nil, err
	}
	found := state.Capture(r.GetId())
	if found == nil {
		return nil, unknown("capture", r.GetId(), nil)
	}
	if _, err := s.mayRead(ctx, found.Environment); err != nil {
		return nil, err
	}
	response := &pb.GetCaptureResponse{Capture: captureMessage(state, found), AppliedIndex: state.Index()}
	if len(found.Comparison.Plan) > 0 {
		plan, err := plans.Decode(found.Comparison.Plan)
		if err != nil {
			return nil, s.readFailed(err)
		}
		response.Plan = planning.Message(plan)
		s.renewAdvice(state, found, response.GetPlan())
	}
	return response, nil
}

// renewAdvice recomputes the configuration suggestions in c's plan, such as a new minimum for a layer's feature count, if
// c is the published capture. Suggestions are based only on published captures. The plan was stored before c was
// published, so its suggestions do not take c into account.
func (s *captures) renewAdvice(state *fsm.State, c *fsm.Capture, plan *pb.Plan) {
	record := state.CapturedTable(c.Environment, c.Table)
	if record == nil || record.Published() != c.ID || len(c.Comparison.Signs) == 0 {
		return
	}
	table := capture.Named(s.activeTables(state, state.Environment(c.Environment)), c.Table)
	layers := limitedLayers(table, c.Table)
	plan.Suggestions = suggestionMessages(state, c.Environment, layers, slices.Collect(state.Captures(c.Environment, c.Table)))
}
