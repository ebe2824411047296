package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// OpenSource is the action of an audit record that lets the previews of a deployment open a data source which nothing
// uses yet. The record's object is the deployment, its detail the id of the data source, and its reason the host and
// port of the source. Format 1 refuses the action.
const OpenSource = "deployment.open_source"

// openSource records that somebody who may approve a deployment lets its previews open a data source. The author of the
// commit chose the server that gets the password. Therefore a contributor cannot do this if the policy forbids
// contributors to approve.
func (c *change) openSource(command *pb.RecordActionCommand) (Result, error) {
	d, env, err := c.deployment(command.GetObject())
	if err != nil {
		return Result{}, err
	}
	if !d.waits() {
		return Result{}, refuse(ClassPrecondition, CodeWrongState, "deployment %s is %s: only what waits has a preview", d.ID, d.State)
	}
	if err := c.checkApprover(d); err != nil {
		return Result{}, err
	}
	c.audit(OpenSource, env.Name, d.ID, command.GetReason(), command.GetDetail())
	return result(env, d.ID), nil
}

func (d *Deployment) waits() bool { return d.State == AwaitingApproval || d.State == Pending }

// OpenedSources returns the ids of the data sources that the previews of a deployment may open although nothing uses
// them yet, sorted. It reads them from the audit, so that a source cannot be opened without a record.
func (s *State) OpenedSources(id string) []string {
	d := s.Deployment(id)
	if d == nil || !d.waits() {
		return nil
	}
	var opened []string
	for r := range s.AuditBack(^uint64(0)) {
		if r.At < d.Created {
			break
		}
		if r.Action == OpenSource && r.Object == id && !slices.Contains(opened, r.Detail) {
			opened = append(opened, r.Detail)
		}
	}
	slices.Sort(opened)
	return opened
}
