package sim

import (
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// throttledImport is the import of a node that takes until some time.
type throttledImport struct {
	operation uint64
	until     int64
}

// stillImports reports whether a node cannot answer a request to stage yet, because its import is slow. Such a node reports
// progress, so it is skipped at the deadline (I22).
func (n *node) stillImports(request *pb.StageRequest) bool {
	w := n.w
	if n.throttled.operation != request.GetOperation() && n.throttled.until <= w.now && w.harm(0.02, "imports throttled") {
		n.throttled = throttledImport{operation: request.GetOperation(), until: w.now + w.between(1000, 60_000)}
		n.reportImport(request)
	}
	return n.throttled.operation == request.GetOperation() && w.now < n.throttled.until && !w.calm
}

func (n *node) reportImport(request *pb.StageRequest) {
	report := &pb.RecordProgress{NodeId: n.id, Incarnation: n.incarnation, Environment: request.GetEnvironment(), Operation: request.GetOperation(), Step: fsm.StepImport}
	n.w.propose(n, fsm.Header{IssuedAt: n.clock()}, &pb.Payload{Command: &pb.Payload_RecordProgress{RecordProgress: report}}, nil, func(fsm.Result, error) {})
	n.after(1000, func() {
		env := n.state.Environment(request.GetEnvironment())
		underWay := env != nil && env.Operation != nil && env.Operation.ID == request.GetOperation()
		if underWay && n.w.now < n.throttled.until && !n.w.calm {
			n.reportImport(request)
		}
	})
}
