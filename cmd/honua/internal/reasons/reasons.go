// Package reasons explains in a few lines why a deployment is risky and why it needs approval, so that the terminal
// never suggests an approval without them.
package reasons

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxReasons is how many reasons of a plan are shown.
	maxReasons = 5
	// Timeout is how long a command should wait for reasons, which only accompany its result.
	Timeout = 5 * time.Second
)

// approvalTexts has the sentence for each code in the approval reasons of a capture or a rollback, and of a deployment before
// format 14. Later deployments have their own.
var approvalTexts = map[string]string{
	"requires_approval": "the policy requires approval for every deployment",
	"risk":              "the policy requires approval at this risk",
	"force_push":        "the branch was rewritten",
	"after_rollback":    "it follows a rollback",
	"after_replaced":    "a newer commit replaced one of its changes during the trial",
	"corrected":         "a newer commit changes the same layers, hides their data, or is invalid",
	"held":              "it changes a layer that is on hold",
	"new_reading":       "this release reads unchanged files differently than they are served",
	"approval_always":   "the data source requires approval for every change",
	"after_rejection":   "an earlier capture was rejected",
	"after_removal":     "it may have the rows of a removed capture, which an earlier release took",
	"rollback":          "the policy requires approval for rollbacks",
}

// ForApproval puts the codes of approval reasons into words. It keeps the codes that only a newer node knows.
func ForApproval(codes []string) []string {
	var texts []string
	for _, code := range codes {
		if code != "risk" || !slices.Contains(codes, "requires_approval") {
			texts = append(texts, cmp.Or(approvalTexts[code], code))
		}
	}
	return texts
}

// Of returns the main reasons for a deployment's risk, the highest first, and then those for which it awaits approval.
// If the plan cannot be read, a line says so.
func Of(ctx context.Context, c grpc.ClientConnInterface, d view.Deployment, consistency pb.Consistency) []string {
	lines, err := risks(ctx, c, d, consistency)
	if err != nil {
		lines = []string{"the reasons for its risk cannot be read: " + client.Message(err)}
	}
	if d.State == "AwaitingApproval" || d.RollbackAwaitsApproval() {
		lines = append(lines, sentences(d)...)
	}
	return lines
}

// sentences says why a deployment, or its rollback, awaits approval.
func sentences(d view.Deployment) (lines []string) {
	if len(d.Review) == 0 || d.RollbackAwaitsApproval() {
		return ForApproval(d.ApprovalReasons)
	}
	for _, reason := range d.Review {
		switch {
		case reason.Explicit:
			lines = append(lines, reason.Message+" (--accept "+reason.Key+")")
		case reason.Code != "risk" || !slices.Contains(d.ApprovalReasons, "requires_approval"):
			lines = append(lines, reason.Message)
		}
	}
	return lines
}

func risks(ctx context.Context, c grpc.ClientConnInterface, d view.Deployment, consistency pb.Consistency) ([]string, error) {
	request := &pb.PlanDeploymentRequest{Id: d.ID, Consistency: consistency}
	switch {
	case d.RollbackAwaitsApproval():
		answer, err := pb.NewEnvironmentServiceClient(c).GetEnvironment(ctx, &pb.GetEnvironmentRequest{Name: d.Environment, Consistency: consistency})
		if err != nil {
			return nil, err
		}
		request.Id = answer.GetEnvironment().GetOperation().GetTargetId()
		request.Against = d.ID
	case d.Risk == "Low":
		return nil, nil
	}
	answer, err := pb.NewDeploymentServiceClient(c).PlanDeployment(ctx, request)
	if err != nil {
		return nil, err
	}
	plan := view.NewPlan(answer.GetPlan())
	if d.RollbackAwaitsApproval() {
		// While a rollback waits, nodes only compare the two versions. The rollback itself never weakens the policy (I24).
		plan.Reasons = slices.DeleteFunc(plan.Reasons, func(r plans.Reason) bool { return strings.HasPrefix(r.Code, "policy-") })
	}
	plan = plan.LimitReasons(maxReasons)
	var lines []string
	for _, reason := range plan.Reasons {
		lines = append(lines, fmt.Sprintf("%s (%s)", reason, reason.Risk))
	}
	if plan.OmittedReasons > 0 {
		lines = append(lines, fmt.Sprintf("and %d more in the plan", plan.OmittedReasons))
	}
	return lines, nil
}

// Unreviewed returns a warning with the reasons if an environment's active deployment went live with a risk of High or
// more because the policy asked nobody. Otherwise it returns "".
func Unreviewed(ctx context.Context, c grpc.ClientConnInterface, e *pb.Environment) (string, error) {
	active := e.GetCurrentDeployment()
	if active.GetId() != e.GetActiveDeploymentId() { // a later one has failed or was dropped
		answer, err := pb.NewDeploymentServiceClient(c).GetDeployment(ctx, &pb.GetDeploymentRequest{Id: e.GetActiveDeploymentId()})
		if err != nil {
			return "", err
		}
		active = answer.GetDeployment()
	}
	d := view.NewDeployment(active)
	risky := d.Risk == "High" || d.Risk == "Critical"
	if d.State != "Completed" || !risky || d.RequiredApprovers > 0 || len(d.ApprovalReasons) > 0 {
		return "", nil
	}
	return fmt.Sprintf("%s went live with risk %s, which the policy of %s allows without approval:\n%s",
		d.ID, d.Risk, d.Environment, List("  ", Of(ctx, c, d, pb.Consistency_CONSISTENCY_UNSPECIFIED))), nil
}

// List formats reasons for a terminal, each on a line of its own.
func List(indent string, reasons []string) string {
	var text strings.Builder
	for _, reason := range reasons {
		fmt.Fprintf(&text, "%s- %s\n", indent, terminal.Line(reason))
	}
	return text.String()
}
