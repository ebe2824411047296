package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideHealth records an environment's health once it has lasted for a while. People are told about recorded changes
// only.
func decideHealth(in Inputs, env *fsm.Environment, d *Decisions) {
	proposeAt(in, env.HealthDue(), "health/"+env.Name, &pb.Payload{Command: &pb.Payload_ReportHealth{
		ReportHealth: &pb.ReportHealth{Environment: env.Name},
	}}, d)
}

// decideOutages follows nodes and the Git server for the targets that want to be told of their loss. A new leader first
// watches for a minute, because after a stop of the whole cluster the other nodes are still starting.
func decideOutages(in Inputs, d *Decisions) {
	if due := in.State.OutagesDue(); due > 0 {
		proposeAt(in, max(due, in.steadyAt), "outages", &pb.Payload{Command: &pb.Payload_ObserveOutages{ObserveOutages: &pb.ObserveOutages{}}}, d)
	}
}

// remind proposes a reminder before the wait for an approval ends, if a target wants it.
func remind(in Inputs, waiting *fsm.Deployment, d *Decisions) {
	if !in.State.Notifies(fsm.Event{Kind: fsm.EventReminder, Environment: waiting.Environment}) {
		return
	}
	proposeAt(in, waiting.ReminderDue(), "remind/"+waiting.ID, &pb.Payload{Command: &pb.Payload_RemindApproval{
		RemindApproval: &pb.RemindApproval{DeploymentId: waiting.ID},
	}}, d)
}

// proposeAt proposes a command when it is due; 0 means never.
func proposeAt(in Inputs, due int64, key string, payload *pb.Payload, d *Decisions) {
	switch {
	case due > in.Now:
		d.wakeAt(due)
	case due > 0 && in.ClockTrusted:
		d.propose(key, payload)
	}
}
