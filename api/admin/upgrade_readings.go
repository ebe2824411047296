package admin

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// readingFindings returns one finding for each thing that this release would serve differently in an environment.
// leader is the leader's status, or nil.
func (c *core) readingFindings(state *fsm.State, e *fsm.Environment, leader *pb.GetNodeStatusResponse) (findings []health.Finding) {
	for _, reading := range leader.GetOldReadings() {
		if reading.GetEnvironment() != e.Name || reading.GetDigest() != e.Base().Digest {
			continue
		}
		if reading.GetError() != "" {
			findings = append(findings, health.ReadingNotCompared.With(reading.GetError()))
		}
		differs := health.OldReading
		if c.Versions.ActiveDialectOutdated(state, e) {
			differs = health.OldReadingServed
		}
		for _, difference := range reading.GetDifferences() {
			condition := differs
			if difference.GetRefused() {
				condition = health.OldReadingRefused
			}
			findings = append(findings, condition.With(difference.GetSubject(), difference.GetMessage(), e.Name))
		}
	}
	return findings
}

// leaderStatus returns the leader's response among those of the members, or nil.
func leaderStatus(members []serverView) *pb.GetNodeStatusResponse {
	for _, member := range members {
		if member.member.ID == member.status.LeaderID {
			return member.response
		}
	}
	return nil
}

// readingWarnings lists the findings of all environments, for the operator who finishes an upgrade.
func (s *clusters) readingWarnings(ctx context.Context, state *fsm.State) (warnings []string) {
	if s.Nodes == nil {
		return nil
	}
	const seeStatus = "; honua status will list what this release reads differently"
	ctx, cancel := context.WithTimeout(ctx, inspectionTime)
	defer cancel()
	leader, err := s.Nodes.NodeStatus(ctx, s.Membership.Status().LeaderID)
	if err != nil {
		return []string{"the leader has not said whether this release reads the active versions differently" + seeStatus}
	}
	for _, reading := range leader.GetOldReadings() {
		if reading.GetPending() {
			warnings = append(warnings, reading.GetEnvironment()+": the leader is still reading the active version"+seeStatus)
		}
	}
	for e := range state.Environments() {
		for _, finding := range append(s.defaultFindings(state, e), s.readingFindings(state, e, leader)...) {
			warnings = append(warnings, e.Name+": "+finding.String())
		}
	}
	return warnings
}
