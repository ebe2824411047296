//go:build system && slow

package system

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/platform/failpoint"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/faults"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// claim is what a client was told about the outcome of a request.
type claim struct {
	// said is the text of the answer, for the failure message.
	said string
	// `done` and `notExecuted` are both false if the outcome is unknown.
	done, notExecuted bool
}

// caller is a function that asks one node to pause an environment, and returns a claim for each attempt. If the outcome
// is unknown, it retries once with the same request id.
type caller func(t *testing.T, n *harness.Node, reason string) []claim

const claimTimeout = 2 * time.Second

func saysUnchanged(text string) bool {
	return strings.Contains(strings.ToLower(text), "nothing was changed")
}

func pauseWithCLI(t *testing.T, n *harness.Node, reason string) (claims []claim) {
	args := []string{"environment", "pause", "development", "--reason", reason, "--timeout", claimTimeout.String()}
	for range 2 {
		r := n.CLI(args...)
		const unknown = 6
		claims = append(claims, claim{
			said: fmt.Sprintf("exit code %d: %s", r.Code, r.Err),
			done: r.Code == 0, notExecuted: (r.Code != 0 && r.Code != unknown) || saysUnchanged(r.Err),
		})
		if r.Code != unknown {
			break
		}
		advice := regexp.MustCompile(`--request-id (\S+)`).FindStringSubmatch(r.Err)
		if advice == nil {
			t.Fatalf("an unknown outcome names no request id: %s", r.Err)
		}
		args = append(args, "--request-id", advice[1])
	}
	return claims
}

func pauseWithClient(t *testing.T, n *harness.Node, reason string) (claims []claim) {
	request := &pb.PauseEnvironmentRequest{Environment: "development", Reason: reason}
	for range 2 {
		c, err := client.New(client.Config{Addresses: []string{n.GRPC}, Timeout: claimTimeout})
		must(t, err)
		_, err = c.Environments().PauseEnvironment(t.Context(), request)
		c.Close()
		outcome := client.OutcomeOf(err)
		said := fmt.Sprint(outcome, ": ", err)
		claims = append(claims, claim{said: said, done: outcome == client.Done, notExecuted: outcome == client.NotExecuted || saysUnchanged(said)})
		failure, failed := errors.AsType[*client.Error](err)
		if !failed || outcome != client.Unknown {
			break
		}
		request.RequestId = failure.RequestID
	}
	return claims
}

// pauseWithGRPC implements `caller` with plain gRPC. It reads the outcome from the ErrorInfo metadata of an error, as
// the API reference describes:
//   - outcome=not_executed: this attempt was not executed, although an earlier one may have been.
//   - decided=true: the cluster refused the request, and executed no attempt with this request id.
func pauseWithGRPC(t *testing.T, n *harness.Node, reason string) (claims []claim) {
	request := &pb.PauseEnvironmentRequest{Environment: "development", Reason: reason, RequestId: client.NewRequestID(time.Now())}
	conn, err := n.Conn()
	must(t, err)
	for attempt := range 2 {
		ctx, cancel := context.WithTimeout(t.Context(), claimTimeout)
		_, err := pb.NewEnvironmentServiceClient(conn).PauseEnvironment(ctx, request)
		cancel()
		c := claim{said: fmt.Sprint(err), done: err == nil, notExecuted: saysUnchanged(fmt.Sprint(err))}
		for _, detail := range status.Convert(err).Details() {
			if info, ok := detail.(*errdetails.ErrorInfo); ok {
				onlyCall := attempt == 0 && info.GetMetadata()["outcome"] == "not_executed"
				c.notExecuted = c.notExecuted || onlyCall || info.GetMetadata()["decided"] == "true"
			}
		}
		claims = append(claims, c)
		if c.done || c.notExecuted {
			break
		}
	}
	return claims
}

// writeStep is a function that makes the leader fail at one step of its next write, such as before the Raft proposal,
// or at the fsync of the log. The returned function removes the fault.
type writeStep func(t *testing.T, leader *harness.Node) (undo func())

func failpointOf(n *harness.Node) string { return filepath.Join(n.Dir, "failpoint") }

func killedAt(window failpoint.Window) writeStep {
	return func(t *testing.T, leader *harness.Node) func() {
		must(t, os.WriteFile(failpointOf(leader)+".new", []byte(window), 0o600))
		must(t, os.Rename(failpointOf(leader)+".new", failpointOf(leader)))
		return func() { _ = os.Remove(failpointOf(leader)) } // the node removes the file itself when it hits the failpoint
	}
}

// onLog returns a writeStep that uses strace to inject an effect, such as "error=EIO", into a system call on the
// leader's Raft log file. The call is also delayed, so that the followers store the new log entry before the leader
// fails.
func onLog(call, effect string) writeStep {
	return func(t *testing.T, leader *harness.Node) func() {
		fault := faults.Fault{Calls: call, Path: filepath.Join(leader.Dir, "cluster", "raft.db"), Effect: effect + ":delay_enter=200ms"}
		injection, err := faults.Inject(leader.PID(), fault, leader.Dir)
		must(t, err)
		return func() { must(t, injection.Stop()) }
	}
}

// I3
func TestClaimsAboutAWriteAreTrueAtEachStep(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Program: buildFor(t, t.TempDir(), "honua", "-tags", "chaos", "github.com/honua-io/honua-gitops/cmd/honua"), PollSeconds: 3600,
		Launch: func(n *harness.Node, command *exec.Cmd) *exec.Cmd {
			command.Env = append(os.Environ(), "HONUA_FAILPOINT_FILE="+failpointOf(n))
			return command
		},
	})
	steps := []struct {
		name  string
		begin writeStep
	}{
		{"killed before the request", func(_ *testing.T, leader *harness.Node) func() { leader.Kill(); return func() {} }},
		{"killed before the proposal", killedAt(failpoint.BeforePropose)},
		{"killed at the write", onLog("pwrite64", "signal=KILL")},
		{"the write fails", onLog("pwrite64", "error=ENOSPC")},
		{"killed at the fsync", onLog("fdatasync", "signal=KILL")},
		{"the fsync fails", onLog("fdatasync", "error=EIO")},
		{"killed before the response", killedAt(failpoint.AfterPropose)},
	}
	callers := []struct {
		name       string
		pause      caller
		atFollower bool
	}{
		{"CLI at the leader", pauseWithCLI, false},
		{"api/client at the leader", pauseWithClient, false},
		{"gRPC at the leader", pauseWithGRPC, false},
		{"gRPC at a follower", pauseWithGRPC, true},
	}
	claims := map[string][]claim{}
	for _, step := range steps {
		for _, by := range callers {
			c.AwaitHealthy()
			c.CLI("environment", "resume", "development")
			leader := c.Leader()
			asked := leader
			if by.atFollower {
				asked = c.Others(leader)[0]
			}
			reason := step.name + ", " + by.name
			undo := step.begin(t, leader)
			claims[reason] = by.pause(t, asked, reason)
			undo()
			leader.Kill()
			leader.Start()
		}
	}

	c.AwaitHealthy()
	executions := map[string]int{}
	records, err := c.Client().Audit().ListAuditRecords(t.Context(), &pb.ListAuditRecordsRequest{PageSize: 1000})
	must(t, err)
	for _, r := range records.GetRecords() {
		executions[r.GetReason()]++
	}
	inDoubt := 0
	for reason, told := range claims {
		for _, claim := range told {
			count := executions[reason]
			if count > 1 || (claim.done && count == 0) || (claim.notExecuted && count > 0) {
				t.Errorf("%s: it was executed %d times, and the caller was told: %s", reason, count, claim.said)
			}
		}
		if executions[reason] == 1 && !told[len(told)-1].done {
			inDoubt++
		}
	}
	if inDoubt == 0 {
		t.Error("no change took effect without its caller learning that, so the faults have missed")
	}
}
