package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// The CLI accepts an explicit reason only if a person has read it and agreed, or has named its key (I5).
func TestOnlyAPersonAcceptsAReason(t *testing.T) {
	t.Parallel()
	const key = "held:production-1.1"
	const sentence = "wells is on hold, because production-1 was rejected by ada: not public"
	for name, test := range map[string]struct {
		line, answer string
		asks         bool
		// want is nil if no approval is sent.
		want []string
	}{
		"a script":                 {line: "production-2", want: []string{}},
		"a script that has a key":  {line: "production-2 --accept " + key, want: []string{key}},
		"a script with an old key": {line: "production-2 --accept old", want: []string{"old"}},
		"a person agrees":          {line: "production-2", answer: "yes\n", asks: true, want: []string{key}},
		"a person declines":        {line: "production-2", answer: "no\n", asks: true},
		"a person overrides":       {line: "production-2 --override --reason now", answer: "yes\n", asks: true, want: []string{key}},
		"a person names no id":     {line: "-e production", answer: "yes\n", asks: true, want: []string{key}},
	} {
		t.Run(name, func(t *testing.T) {
			d := awaitingApproval()
			d.Review = []*pb.ApprovalReason{{Code: "policy", Key: "plain"}, {Code: "held", Key: key, Explicit: true, Message: sentence}}
			api := apiWith(d)
			accepted := make(chan []string, 1)
			api.approve = func(r *pb.ApproveDeploymentRequest) (*pb.ApproveDeploymentResponse, error) {
				accepted <- r.GetAcceptedKeys()
				return &pb.ApproveDeploymentResponse{}, nil
			}
			var out strings.Builder
			s := cli.NewSession(strings.NewReader(test.answer), &out, &out, func(string) string { return "" })
			s.Interactive = test.answer != ""
			run(t.Context(), s, strings.Fields("deployment approve "+test.line+" --async --address "+api.serve(t)))

			if asked := strings.Count(out.String(), "You also accept that:\n  - "+sentence) == 1; asked != test.asks {
				t.Errorf("asked once: %t\n%s", asked, &out)
			}
			if sent := len(accepted) > 0; sent != (test.want != nil) {
				t.Fatalf("sent an approval: %t\n%s", sent, &out)
			}
			if test.want == nil {
				return
			}
			if got := wait.Receive(t, accepted); !slices.Equal(got, test.want) {
				t.Errorf("accepted %q, want %q", got, test.want)
			}
		})
	}
}

func TestLineBreakInAReasonForgesNoLine(t *testing.T) {
	t.Parallel()
	const forged = "Approved by everybody"
	const reason = "wrong\n" + forged
	waiting := awaitingApproval()
	waiting.Held = reason
	waiting.WaitingFor = reason
	waiting.Review = []*pb.ApprovalReason{{Code: "held", Key: "held:production-1.1", Explicit: true, Message: reason}}
	rejected := &pb.Deployment{State: pb.DeploymentState_DEPLOYMENT_STATE_FAILED, ReasonCode: "rejected", ErrorMessage: "rejected by ada: " + reason}
	for _, d := range []*pb.Deployment{waiting, rejected} {
		api := apiWith(d)
		e := api.environments[0]
		e.Pause = &pb.Pause{Actor: "ada", Reason: reason, Since: at(1)}
		e.LayerHolds = []*pb.LayerHold{{Layer: "wells", Reason: "rejected", DeploymentId: "production-1", Actor: "ada", Message: reason, Since: at(1)}}
		address := api.serve(t)
		var all string
		for _, line := range []string{
			"status", "environment list", "environment sync production", "environment wait --commit abc789b --timeout 1s",
			"deployment list", "deployment show production-2", "deployment plan production-2", "deployment approve production-2",
		} {
			got := honuaAt(t, address, line)
			if strings.Contains(got.out+got.err, "\n"+forged) {
				t.Errorf("honua %s:\n%s%s", line, got.out, got.err)
			}
			all += got.out + got.err
		}
		if !strings.Contains(all, "wrong "+forged) {
			t.Errorf("no command shows the reason:\n%s", all)
		}
	}
}

func TestValidateChecksTheNamesInAPolicy(t *testing.T) {
	t.Parallel()
	for entry, problem := range map[string]string{
		"{after: {environment: staging}, feeds: [Parks]}": "",
		"{after: {environment: stagin}}":                  `there is no environment "stagin"`,
		"{after: {environment: production}}":              "cannot wait for itself",
		"{feeds: [park]}":                                 `production has no layer "park"`,
	} {
		dir := t.TempDir()
		files := map[string]string{
			".gitops/deployment-policy.yaml": "environments:\n  production: " + entry + "\n",
			"data/parks.geojson":             `{"type":"Feature","id":1,"properties":{"name":"Green"},"geometry":{"type":"Point","coordinates":[8,47]}}`,
		}
		for _, environment := range []string{"staging", "production"} {
			files["environments/"+environment+"/metadata.json"] = `{"include": ["layers/*.yaml"], "services": []}`
			files["environments/"+environment+"/layers/parks.yaml"] = pages.One(t, "yaml layer").Text
		}
		for name, text := range files {
			path := filepath.Join(dir, name)
			if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		got := honua(t, "validate", dir, "-e", "production")
		if (got.code == cli.ExitDone) != (problem == "") || !strings.Contains(got.out+got.err, problem) {
			t.Errorf("%s: exit code %d, want the problem %q:\n%s%s", entry, got.code, problem, got.out, got.err)
		}
	}
}
