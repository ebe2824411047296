package deploy

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// servedWait is how long a command waits for all nodes to serve a published capture, and servedPause how often it asks.
	servedWait  = 10 * time.Second
	servedPause = 20 * time.Millisecond
)

// The outcomes of a read that are no state of a capture.
const (
	outcomeRequested = "Requested"
	outcomeUnchanged = "Unchanged"
	outcomeFailed    = "Failed"
)

// takeView is the answer of `capture take`.
type takeView struct {
	Tables []takenTable `json:"tables"`
}

// takenTable is the result for one table. Capture is null if the table could not be read.
type takenTable struct {
	Table   string        `json:"table"`
	Outcome string        `json:"outcome"`
	Message string        `json:"message"`
	Capture *view.Capture `json:"capture"`
}

// isMoving reports whether a capture will change its state without a person.
func isMoving(c *pb.Capture) bool {
	return c.GetState() == pb.CaptureState_CAPTURE_STATE_PENDING && c.GetWaitingCode() != "paused" && c.GetWaitingCode() != "dry_run"
}

// followTables calls settled for each new state of an environment's tables, until that returns true.
func followTables(ctx context.Context, s *cli.Session, environment string, settled func(context.Context, *pb.ListCapturedTablesResponse) (bool, error)) error {
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	request := &pb.ListCapturedTablesRequest{Environment: environment}
	for {
		answer, err := getCapturedTables(bounded, s, request)
		done := false
		if err == nil {
			done, err = settled(bounded, answer)
		}
		switch {
		case done:
			return nil
		case bounded.Err() != nil:
			return cli.WatchError(ctx, s, bounded.Err(), "the capture is not published yet")
		case err != nil:
			return err
		}
		request.AfterIndex = answer.GetAppliedIndex()
		clock.Sleep(bounded, capture.BatchPause(len(answer.GetTables())))
	}
}

// awaitServed waits until the available nodes serve the published captures of some tables. It warns of those that lag.
func awaitServed(ctx context.Context, s *cli.Session, environment string, tables []string) {
	var lagging []string
	for deadline := time.Now().Add(servedWait); time.Now().Before(deadline); {
		answer, err := getCapturedTables(ctx, s, &pb.ListCapturedTablesRequest{Environment: environment, AskNodes: true})
		lagging = nil
		for _, t := range answer.GetTables() {
			if slices.Contains(tables, t.GetName()) && len(t.GetLaggingNodes()) > 0 {
				lagging = append(lagging, t.GetName()+" is not served yet by "+strings.Join(t.GetLaggingNodes(), ", "))
			}
		}
		if err != nil || len(lagging) == 0 || !clock.Sleep(ctx, servedPause) { // the capture is published in any case
			break
		}
	}
	s.Warn(lagging)
}

func followTake(ctx context.Context, s *cli.Session, write *cli.WriteFlags, environment string, request *pb.TakeCapturesResponse) error {
	shown := takeView{Tables: []takenTable{}}
	if write.Async {
		for _, name := range request.GetTables() {
			shown.Tables = append(shown.Tables, takenTable{Table: name, Outcome: outcomeRequested, Message: "a read was requested"})
		}
		return printTake(s, shown, false)
	}
	locked := map[string]bool{}
	err := followTables(ctx, s, environment, func(_ context.Context, now *pb.ListCapturedTablesResponse) (bool, error) {
		shown.Tables = shown.Tables[:0]
		done := true
		for _, t := range now.GetTables() {
			if !slices.Contains(request.GetTables(), t.GetName()) {
				continue
			}
			if t.GetBehindReason() == "locked" && !locked[t.GetName()] {
				locked[t.GetName()] = true
				s.Warn([]string{t.GetName() + " is locked in the database; waiting for the lock to end"})
			}
			done = done && t.GetAnswered() >= request.GetRequest() && !isMoving(answerOf(t))
			shown.Tables = append(shown.Tables, takenOf(t))
		}
		return done, nil
	})
	if err != nil {
		return err
	}
	awaitServed(ctx, s, environment, request.GetTables())
	return printTake(s, shown, write.ExitCode)
}

// answerOf returns the capture in which a requested read ended, or the one that has taken its place since.
func answerOf(t *pb.CapturedTable) *pb.Capture {
	switch {
	case t.GetAnswer().GetState() != pb.CaptureState_CAPTURE_STATE_SUPERSEDED:
		return t.GetAnswer()
	case t.GetWaiting() != nil:
		return t.GetWaiting()
	}
	return t.GetPublished()
}

func takenOf(t *pb.CapturedTable) takenTable {
	c := answerOf(t)
	taken := takenTable{Table: t.GetName(), Capture: view.NewCapture(c)}
	switch {
	case c == nil:
		taken.Outcome = outcomeFailed
		taken.Message = "it cannot be captured: " + t.GetAnswerError()
	case c.GetLive() && c.GetCreatedAt().AsTime().Before(t.GetLastReadAt().AsTime()):
		taken.Outcome = outcomeUnchanged
		taken.Message = "unchanged; " + c.GetId() + " is served"
	default:
		taken.Outcome = taken.Capture.State
		taken.Message = describeCapture(taken.Capture)
	}
	return taken
}

func printTake(s *cli.Session, shown takeView, exitCode bool) error {
	err := s.Print(shown, func(w io.Writer) error {
		for _, t := range shown.Tables {
			if _, err := fmt.Fprintf(w, "%s: %s\n", terminal.Line(t.Table), terminal.Line(t.Message)); err != nil {
				return err
			}
		}
		return nil
	})
	has := func(outcomes ...string) bool {
		return slices.ContainsFunc(shown.Tables, func(t takenTable) bool { return slices.Contains(outcomes, t.Outcome) })
	}
	switch {
	case err != nil:
		return err
	case has(outcomeFailed, "Rejected"):
		return cli.ErrReported
	case exitCode && has("AwaitingApproval", "Pending"):
		return cli.ErrPending
	}
	return nil
}

// describeCapture says in one line what has become of a capture.
func describeCapture(c *view.Capture) string {
	switch c.State {
	case "Published":
		return c.ID + " is published; " + c.Summary
	case "AwaitingApproval":
		return fmt.Sprintf("%s awaits approval (%d of %d); %s; see honua capture show %[1]s", c.ID, len(c.Approvals), c.RequiredApprovers, heldBack(c))
	case "Pending":
		return c.ID + " is Pending: " + c.WaitingFor
	}
	return c.ID + " is " + c.State + ": " + c.Message
}

// decideCapture sends a decision about a capture, waits for what follows from it, and prints that.
func decideCapture(ctx context.Context, s *cli.Session, write *cli.WriteFlags, call func(context.Context) (*pb.Capture, error)) error {
	capture, err := call(ctx)
	if err == nil && !write.Async {
		capture, err = followCapture(ctx, s, capture)
	}
	if err != nil {
		return err
	}
	shown := view.NewCapture(capture)
	err = s.Print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, terminal.Line(describeCapture(shown)))
		return err
	})
	waits := shown.State == "AwaitingApproval" || shown.State == "Pending"
	switch {
	case err != nil || write.Async:
		return err
	case waits && write.ExitCode:
		return cli.ErrPending
	case !waits && shown.PublishedAt == nil:
		return cli.ErrReported
	}
	return nil
}

func followCapture(ctx context.Context, s *cli.Session, c *pb.Capture) (*pb.Capture, error) {
	id := c.GetId()
	environment := c.GetEnvironment()
	err := followTables(ctx, s, environment, func(ctx context.Context, now *pb.ListCapturedTablesResponse) (bool, error) {
		answer, err := getCapture(ctx, s, id, cli.ReadFlags{})
		c = answer.GetCapture()
		waitsForOthers := slices.ContainsFunc(now.GetTables(), func(t *pb.CapturedTable) bool {
			other := t.GetWaiting()
			return c.GetDeploymentId() != "" && other.GetDeploymentId() == c.GetDeploymentId() && !isMoving(other)
		})
		return err == nil && (!isMoving(c) || waitsForOthers), err
	})
	if err == nil && c.GetLive() {
		awaitServed(ctx, s, environment, []string{c.GetTable()})
	}
	return c, err
}
