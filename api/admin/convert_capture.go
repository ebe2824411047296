package admin

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func capturedTableMessage(state *fsm.State, t *fsm.CapturedTable) *pb.CapturedTable {
	m := &pb.CapturedTable{
		Environment: t.Environment, Name: t.Name, AfterRollback: t.AfterRollback, LastReadAt: timestamp(t.ReadAt),
		Published: captureMessage(state, state.Capture(t.Published())),
		Waiting:   captureMessage(state, state.Capture(t.Waiting)),
		Failed:    captureMessage(state, state.Capture(t.Failed)),
		Failure:   t.Failure, FailedSince: timestamp(t.FailedSince),
		Answered: t.Answered, Answer: captureMessage(state, state.Capture(t.Answer)), AnswerError: t.AnswerError,
		AfterRejection: t.Rejected != "", ErasurePending: state.Erased(state.Capture(t.Published())),
	}
	m.AwaitsRefresh = m.GetErasurePending() && len(t.Unrefreshed) > 0
	lag := capture.LagOf(state, t)
	m.BehindReason = lag.Reason
	m.BehindSince = timestamp(lag.Since)
	if t.Use != nil {
		m.EverySeconds = uint64(t.Use.Every / 1000)
		m.ApproveAlways = t.Use.ApproveAlways
	}
	return m
}

// addCapturedTables counts the captured tables of an environment, and adds those that wait or have failed.
func addCapturedTables(m *pb.Environment, state *fsm.State) {
	for t := range state.CapturedTables(m.GetName()) {
		if t.Use != nil {
			m.CapturedTables++
		}
		if t.Waiting != "" || t.Failed != "" || (t.Failure != "" && t.Use != nil) {
			m.HeldTables = append(m.HeldTables, capturedTableMessage(state, t))
		}
	}
}

// captureMessage returns nil for nil.
func captureMessage(state *fsm.State, c *fsm.Capture) *pb.Capture {
	if c == nil {
		return nil
	}
	m := &pb.Capture{
		Id: c.ID, Environment: c.Environment, Table: c.Table, State: pb.CaptureState(c.State),
		Live: state.CapturedTable(c.Environment, c.Table).Published() == c.ID,
		Rows: c.Rows, Sha256: c.SHA256, Size: c.Size, Retained: c.Retained, Serves: c.Serves,
		TakenAt: timestamp(c.Taken), CreatedAt: timestamp(c.Created), PublishedAt: timestamp(c.PublishedAt),
		DeploymentId: c.DeploymentID, RollbackTo: c.RollbackTo, RequestedBy: c.Requesters, BaseId: c.Base, Revision: c.Revision,
		Risk: riskMessage(c.Comparison.Risk), Summary: c.Comparison.Summary, Reasons: c.Comparison.Risks,
		Problems: c.Comparison.Problems, RemovedFeatures: c.Comparison.Removed,
		ApprovalReasons: c.ApprovalReasons, RequiredApprovers: c.Required, Overridden: c.Overridden, Message: c.Message,
	}
	for _, a := range c.Approvals {
		m.Approvals = append(m.Approvals, &pb.Approval{Approver: a.Approver, At: timestamp(a.At), Comment: a.Comment})
	}
	if c.State == fsm.CaptureAwaitingApproval && c.RollbackTo == "" {
		m.Message = c.Comparison.Advice
	}
	if c.State == fsm.CapturePending {
		w := captureWait(state, c)
		m.WaitingCode = w.code
		m.WaitingFor = w.message
	}
	return m
}

// captureWait says why a capture is Pending.
func captureWait(state *fsm.State, c *fsm.Capture) wait {
	env := state.Environment(c.Environment)
	heldByPause := c.RollbackTo == "" && !c.Overridden
	switch {
	case c.DeploymentID != "" && !state.Settings().DryRun:
		return wait{code: "deployment", message: "deployment " + c.DeploymentID + " publishes it"}
	case env.Pause != nil && heldByPause:
		return paused(waitPaused, env.Name+" is paused", env.Pause)
	case state.Meta().Freeze != nil && heldByPause:
		return paused(waitPaused, "the cluster is frozen", state.Meta().Freeze)
	case state.Settings().DryRun && c.RollbackTo == "":
		return wait{code: waitDryRun, message: "GitOps.DryRun is on: nothing is published"}
	case env.Operation != nil && !env.Operation.Gated:
		return wait{code: "deployment", message: "the nodes import it, or " + env.Operation.DeploymentID + " is changing its layers"}
	}
	return wait{code: waitImporting, message: "the nodes import it"}
}

// describeCaptures says in one line for each table how old the rows of a version would be.
func describeCaptures(choice capture.Choice, now time.Time) (lines []string) {
	for _, t := range choice.Tables {
		c := choice.Captures[t.Name]
		if c == nil {
			result := "its layers are unavailable until a new one is approved"
			if choice.WaitsFor(t) {
				result = "it is read from the database first"
			}
			lines = append(lines, fmt.Sprintf("table %s has no capture that serves this version, so %s", t.Name, result))
			continue
		}
		lines = append(lines, fmt.Sprintf("table %s is served from capture %s, which is %s old", t.Name, c.ID, age(now.Sub(time.UnixMilli(c.Taken)))))
	}
	return lines
}

func age(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d >= 2*day:
		return english.Plural(int(d.Round(day)/day), "day", "days")
	case d >= 2*time.Hour:
		return english.Plural(int(d.Round(time.Hour)/time.Hour), "hour", "hours")
	}
	return english.Plural(int(max(d, 0).Round(time.Minute)/time.Minute), "minute", "minutes")
}
