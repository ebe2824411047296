package review

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// refusal returns the rollback of a deployment in production. Each item is written as "kind layer digest".
func refusal(number int, items ...string) Refusal {
	id := fmt.Sprint("production-", number)
	refused := &fsm.RefusedVersion{
		Environment: "production", ID: id + ".1", DeploymentID: id, Reason: "rolled_back", Actor: "ann", Message: "wrong", Since: int64(number),
	}
	for _, item := range items {
		words := append(strings.Fields(item), "")
		refused.Items = append(refused.Items, fsm.RefusedItem{Kind: fsm.ItemKind(words[0]), Layer: words[1], Digest: words[2]})
	}
	return Refusal{RefusedVersion: refused}
}

func altered[T any](value T, alter func(*T)) T {
	alter(&value)
	return value
}

type reviewCase struct {
	name       string
	deployment fsm.Deployment
	facts      Facts
}

func policyCases() []reviewCase {
	strict := &fsm.Policy{RequiresApproval: true, MinimumApprovers: 2, MinimumRisk: fsm.High, ApproveRewrite: true, Canonical: []byte("strict")}
	cautious := &fsm.Policy{MinimumRisk: fsm.High, Canonical: []byte("cautious")}
	gated := &fsm.Policy{After: &fsm.Gate{Environment: "staging"}}
	replaced := &fsm.Evidence{Replaced: []fsm.Replacement{{Name: "a", By: "staging-2"}}}
	again := planning.Correction{Digest: "1", Summary: "changes a again"}
	approvedEarlier := []fsm.Approval{{Approver: "ann"}, {Approver: "bob"}}
	return []reviewCase{
		{name: "nothing"},
		{"the policy", fsm.Deployment{Policy: strict, Risk: fsm.Low}, Facts{}},
		{"below the risk", fsm.Deployment{Policy: cautious, Risk: fsm.Medium, Risks: []byte("12345678")}, Facts{}},
		{"at the risk", fsm.Deployment{Policy: cautious, Risk: fsm.High, Risks: []byte("12345678abcdefgh")}, Facts{}},
		{"an unknown risk", fsm.Deployment{Policy: cautious}, Facts{}},
		{"riskier only by hiding data", fsm.Deployment{Policy: cautious, Risk: fsm.High, DecidedRisk: fsm.Low}, Facts{}},
		{"too many risks to list", fsm.Deployment{Policy: cautious, Risk: fsm.High, Risks: manyRisks()}, Facts{}},
		{"a force push", fsm.Deployment{Policy: strict, Risk: fsm.Low, Rewritten: true}, Facts{}},
		{"a force push that the policy allows", fsm.Deployment{Rewritten: true}, Facts{}},
		{"a new reading", fsm.Deployment{NewReading: true}, Facts{}},
		{"the first deployment", fsm.Deployment{Policy: cautious, NextPolicy: strict, First: true, Risk: fsm.High}, Facts{}},
		{"corrected", fsm.Deployment{Policy: strict, Risk: fsm.Low}, Facts{Correction: again}},
		{"reverted", fsm.Deployment{}, Facts{Correction: planning.Correction{Digest: "2", Summary: "reverts a", Reverted: []string{"a"}}}},
		{"replaced at the gate", fsm.Deployment{Policy: gated, Evidence: replaced}, Facts{}},
		{"replaced and corrected", fsm.Deployment{Policy: gated, Evidence: replaced}, Facts{Correction: again}},
		{"the upgrade would start it", fsm.Deployment{WaitedAtUpgrade: true}, Facts{}},
		{"the upgrade leaves a reason", fsm.Deployment{Policy: strict, Risk: fsm.Low, WaitedAtUpgrade: true}, Facts{}},
		{"earlier approvals would start it", fsm.Deployment{
			Policy: strict, Risk: fsm.Low, WaitedAtUpgrade: true, Approvals: approvedEarlier, ApprovalReasons: []string{"requires_approval"},
		}, Facts{}},
	}
}

func manyRisks() (digests []byte) {
	for number := range maxContextKeys + 1 {
		digests = fmt.Appendf(digests, "%08d", number)
	}
	return digests
}

func refusalCases() (cases []reviewCase) {
	rolledBack := refusal(1, "hold a", "source a path", "content a bad", "replaceable a", "replaceable a path")
	auto := altered(rolledBack, func(r *Refusal) { r.MayBeReplaced = true })
	upstream := altered(refusal(2, "hold a", "content a bad"), func(r *Refusal) {
		r.Environment = "staging"
		r.Upstream = true
		r.Message = "wrong\nOn hold since: nothing"
	})
	dormant := altered(upstream, func(r *Refusal) { r.Dormant = map[string]bool{"a": true} })
	newFile := func(layer, file, path string) planning.Change {
		return planning.Change{Name: layer, Sources: []string{path}, Content: []string{file}, NewFiles: []string{file}, Replaced: []string{path}}
	}
	fix := newFile("a", "good", "path")
	add := func(name string, refusals []Refusal, changes ...planning.Change) {
		cases = append(cases, reviewCase{name: name, facts: Facts{Refusals: refusals, Changes: changes, ChangesUnknown: changes == nil}})
	}
	add("another layer", []Refusal{rolledBack}, newFile("b", "other", "elsewhere"))
	add("a fix", []Refusal{rolledBack}, fix)
	add("the refused file", []Refusal{rolledBack}, newFile("a", "bad", "path"))
	add("the refused file under another name", []Refusal{rolledBack}, fix, newFile("b", "bad", "elsewhere"))
	add("the source under another name", []Refusal{rolledBack}, planning.Change{Name: "b", Sources: []string{"path"}, NewSources: true})
	add("a layer that read the source before", []Refusal{rolledBack}, planning.Change{Name: "b", Sources: []string{"path"}})
	add("content without its hold", []Refusal{refusal(1, "content a bad")}, newFile("a", "bad", "path"))
	add("auto, and the file is replaced", []Refusal{auto}, fix)
	add("auto, and the refused file returns", []Refusal{auto}, newFile("a", "bad", "path"))
	add("auto, and another file changes", []Refusal{auto}, newFile("a", "good", "sibling"))
	add("auto, and only the description changes", []Refusal{auto}, planning.Change{Name: "a", Content: []string{"definition"}})
	add("a hold upstream", []Refusal{upstream}, fix)
	add("a dormant hold upstream", []Refusal{dormant}, fix)
	add("refused content upstream", []Refusal{dormant}, newFile("a", "bad", "path"))
	add("a rollback over two versions", []Refusal{refusal(1, "hold a"), refusal(1, "hold a", "hold b")}, fix, newFile("b", "other", "elsewhere"))
	add("unknown layers", []Refusal{refusal(1, "hold *")}, fix)
	add("unknown changes", []Refusal{rolledBack})
	var many []Refusal
	for number := range maxHeldReasons + 1 {
		many = append(many, refusal(number, "hold a"))
	}
	add("many refusals", many, fix)
	return cases
}

// Clusters store the keys in this file. A release may add lines and reword sentences, but must not change a key.
func TestGoldenReviews(t *testing.T) {
	var got strings.Builder
	for _, c := range slices.Concat(policyCases(), refusalCases()) {
		if c.deployment.Policy == nil {
			c.deployment.Policy = &fsm.Policy{}
		}
		review := Review(c.facts, &c.deployment)
		fmt.Fprintf(&got, "%s\n  context %s\n", c.name, strings.Join(review.Context, " "))
		for _, r := range review.Reasons {
			fmt.Fprintf(&got, "  %s, key %s, %d approvers, explicit %t: %s\n", r.Code, r.Key, r.Approvers, r.Explicit, r.Message)
		}
		for _, end := range Ends(c.facts) {
			fmt.Fprintf(&got, "  ends items %08b of %s\n", end.GetItems(), end.GetId())
		}
	}
	const path = "testdata/reviews.golden"
	if os.Getenv("UPDATE_GOLDEN") != "" {
		if err := os.WriteFile(path, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if difference := cmp.Diff(string(want), got.String()); difference != "" {
		t.Error(difference)
	}
}
