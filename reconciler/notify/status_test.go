package notify

import (
	"net/http"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestGitLabStatusNamesItsPipeline(t *testing.T) {
	const branchOnly = `"name":"honua/production","ref":"main"`
	for listed, want := range map[string]string{
		`[]`: branchOnly,
		`[{"name":"build","status":"running","ref":"topic","pipeline_id":8}]`:           branchOnly,
		`[{"name":"honua/production","status":"failed","ref":"main","pipeline_id":6}]`:  branchOnly,
		`[{"name":"honua/production","status":"pending","ref":"main","pipeline_id":7}]`: `"pipeline_id":7,"ref":"main"`,
	} {
		r := newRig(t, &pb.NotificationValue{
			Name: "status", Type: "commit-status", Provider: "gitlab", Url: "${URL}", Token: "${TOKEN}",
		})
		r.approval()
		requests := r.server(func(taken) (int, string) { return http.StatusOK, listed })
		r.send("status")
		if body := (*requests)[1].body; !strings.Contains(body, want) {
			t.Errorf("after %s it sent %s, want %s", listed, body, want)
		}
	}
	if got := pipelineFor("honua/production", nil, &fsm.Deployment{Branch: "tag:1.x", Tag: "v1.2.0"}); got.Ref != "v1.2.0" {
		t.Errorf("a tag's status goes to %+v", got)
	}
}
