package deploy

import (
	"strings"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// showDeployment shows a deployment's newest state.
func showDeployment(p *cli.Progress, d *pb.Deployment) {
	p.Show(progressLines(view.NewDeployment(d)))
}

// progressLines returns a line for the deployment, and one for each node below it.
func progressLines(d view.Deployment) []string {
	head := d.ID + "  " + d.StateLabel()
	if d.Phase != "" {
		head += " / " + d.Phase
	}
	lines := []string{head}
	switch {
	case d.State == "Completed", d.State == "Applying" && d.Phase == "Verifying":
		return append(lines, nodeLines(d.Nodes, d.ActivationIndex)...)
	case d.State == "Applying":
		// A recorded activation belongs to an earlier attempt.
		return append(lines, nodeLines(d.Nodes, 0)...)
	}
	return lines
}

// nodeLines returns a line for each node with its progress. activation is the activation index, or 0 if there is none
// yet.
func nodeLines(nodes []view.Progress, activation uint64) []string {
	lines := make([]string, 0, len(nodes))
	for _, n := range nodes {
		lines = append(lines, "  "+n.NodeID+" "+nodeStep(n, activation))
	}
	return lines
}

// nodeStep returns the last step of a deployment that a node has reached.
func nodeStep(n view.Progress, activation uint64) string {
	switch {
	case n.Rejected:
		return "rejected: " + cli.Clip(strings.Join(n.Problems, "; "), 100)
	case n.Unavailable:
		return "unavailable"
	case n.Verified:
		return "verified"
	case activation > 0 && n.ServedIndex >= activation:
		return "active"
	case n.Staged:
		return "staged"
	case n.Lagging:
		return "skipped, catching up"
	case n.Abstained:
		return "abstains: " + cli.Clip(strings.Join(n.Problems, "; "), 100)
	case n.Data != nil:
		return n.Data.String()
	case activation > 0: // a read replica reports its activation a moment later
		return "activating"
	}
	return "staging"
}
