package leader

import (
	"fmt"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// maxReverted limits the reverted layers that a correction names.
	maxReverted = 10
	// earlierCorrectionDigits is the length of a correction's digest before format 13. Such a correction outlasted the
	// commit that made it. Later digests are longer.
	earlierCorrectionDigits = 16
)

// corrections returns the waiting deployments that the head corrects, for format 13 (I21). digest is that of the head's version.
func corrections(versions *planning.Versions, state *fsm.State, env *fsm.Environment, commit, digest string) (found []*pb.CorrectionValue) {
	for _, id := range env.Waiting {
		d := state.Deployment(id)
		if d.Digest == digest {
			continue
		}
		if correction := correctionOf(versions, state, d, commit, digest); correction != nil {
			correction.DeploymentId = id
			correction.Summary = truncate(fmt.Sprintf("the newer commit %.7s %s", commit, correction.GetSummary()), maxErrorText)
			found = append(found, correction)
		} else if len(d.Corrected) == earlierCorrectionDigits { // or the upgrade would start the deployment
			found = append(found, &pb.CorrectionValue{DeploymentId: id, Digest: d.Corrected})
		}
	}
	return found
}

// correctionOf returns how the head corrects a waiting deployment, or nil. Nobody can tell what a head without a version does.
func correctionOf(versions *planning.Versions, state *fsm.State, d *fsm.Deployment, commit, digest string) *pb.CorrectionValue {
	c, err := versions.Correction(state, d, digest)
	if err != nil {
		return &pb.CorrectionValue{Digest: planning.Digest(commit), Summary: "is invalid, and may be meant to correct this one"}
	}
	if c.Digest == "" {
		return nil
	}
	return &pb.CorrectionValue{Digest: c.Digest, Summary: c.Summary, Reverted: c.Reverted[:min(len(c.Reverted), maxReverted)]}
}
