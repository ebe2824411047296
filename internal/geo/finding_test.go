package geo

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestRedactionFollowsTheFieldAndNotTheWording(t *testing.T) {
	quoting := Finding{Code: CodeFeature, Message: "feature 4711 is wrong", Redacted: "a feature is wrong"}
	if got := Redact(quoting); got != (Finding{Code: CodeFeature, Message: "a feature is wrong"}) {
		t.Errorf("%+v", got)
	}
	harmless := Finding{Code: CodeSRID, Message: `column "position [m]" has another CRS`}
	if got := Redact(harmless); got != harmless {
		t.Errorf("%+v", got)
	}
	public := &model.Layer{}
	if problem := quoting.Problem(&model.Model{}, public); strings.Contains(problem.Message, "4711") {
		t.Errorf("the problem for a plan is %q", problem.Message)
	}
}
