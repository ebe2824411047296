package fsm

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// Planning is the leader's work on a commit that has no deployment yet. It is only for display: no decision depends on it.
type Planning struct {
	Commit string
	// Step is queued, fetch, import, compare, transfer or gate.
	Step string
	// Done and Total are bytes, and 0 if they are unknown.
	Done, Total int64
	// Since is the time of the first report about this commit.
	Since int64
}

var planningCodec = codec[Planning]{
	textField(1, func(p *Planning) *string { return &p.Commit }),
	textField(2, func(p *Planning) *string { return &p.Step }),
	numberField(3, func(p *Planning) *int64 { return &p.Done }),
	numberField(4, func(p *Planning) *int64 { return &p.Total }),
	numberField(5, func(p *Planning) *int64 { return &p.Since }),
}

// recordPlanning replicates the leader's progress, so that every node can show it.
func (c *change) recordPlanning(command *pb.RecordPlanning) (Result, error) {
	for _, report := range command.GetEnvironments() {
		env, err := c.environment(report.GetEnvironment())
		if err != nil {
			return Result{}, err
		}
		before := env.Planning
		env.Planning = nil
		if report.GetCommit() != "" {
			env.Planning = &Planning{Commit: report.GetCommit(), Step: report.GetStep(), Done: report.GetDone(), Total: report.GetTotal(), Since: c.now()}
			if before != nil && before.Commit == report.GetCommit() {
				env.Planning.Since = before.Since
			}
		}
		c.touch(env)
	}
	return Result{}, nil
}
