package parser

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// minCaptureInterval is the shortest interval of scheduled captures.
const minCaptureInterval = time.Minute

// The values of a capture's approval.
const (
	approvalByRisk = "risk"
	approvalAlways = "always"
)

func captureKeys() []string      { return []string{"every", "approval"} }
func captureApprovals() []string { return []string{approvalByRisk, approvalAlways} }

// capture reads the capture settings of a data source, once its type is known.
func (p *parser) capture(v value, s *model.DataSource) {
	p.problems.needFrom(dialects.Captures, v.position(), v.path(), "capture")
	p.problems.must = true // an earlier dialect would serve the live rows
	if s.Type != model.TypePostgreSQL {
		v.fail(model.CodeUnsupported, "only the tables of a PostgreSQL data source can be captured")
		return
	}
	s.Capture = &model.Capture{}
	for name, member := range v.fields(captureKeys()) {
		switch name {
		case "every":
			s.Capture.Every = captureInterval(member)
		case "approval":
			s.Capture.ApproveAlways = p.word(member, "approval", captureApprovals()) == approvalAlways
		default:
			member.refuseUnknown(captureKeys())
		}
	}
}

func captureInterval(v value) time.Duration {
	if !v.expectKind(kindString) {
		return 0
	}
	every, ok := v.duration()
	if !ok || every < minCaptureInterval {
		v.fail(model.CodeOutOfRange, `must be a duration of at least one minute, such as "15m" or "1h"`)
	}
	return every
}
