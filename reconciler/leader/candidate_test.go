package leader

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const emptyCatalog = `{"services": []}`

// fetchedWith returns a commit with a metadata.json and a policy file. A file is
// left out if its text is empty.
func fetchedWith(metadata, policyFile string) *gitsync.Result {
	r := &gitsync.Result{Commit: gitsync.CommitInfo{SHA: "c1", Message: "subject\n\nbody"}, NoEnvironment: metadata == ""}
	if metadata != "" {
		r.Files = []gitsync.File{{Path: "environments/prod/metadata.json", Content: []byte(metadata)}}
	}
	if policyFile != "" {
		r.Policy = []byte(policyFile)
	}
	return r
}

func TestPrepare(t *testing.T) {
	for _, test := range []struct {
		name     string
		baseline baseline
		from     *gitsync.Result
		reason   string
		// problem is a part of the first problem.
		problem string
		absent  bool
	}{
		{"good", baseline{dialect: model.NewestDialect}, fetchedWith(emptyCatalog, ""), "", "", false},
		{"broken JSON", baseline{dialect: model.NewestDialect}, fetchedWith(`{"services": [`, ""), "validation_failed", "metadata.json", false},
		{"no such environment", baseline{dialect: model.NewestDialect}, fetchedWith("", ""), "", "", true},
		{"I17: an environment that vanished", baseline{dialect: model.NewestDialect, digest: "active"}, fetchedWith("", ""), "validation_failed", "metadata.json", false},
		{"unreadable policy", baseline{dialect: model.NewestDialect}, fetchedWith(emptyCatalog, "environments: ["), "policy_invalid", policy.File, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := prepare("prod", "main", test.baseline, test.from)
			if c.Absent != test.absent || c.ReasonCode != test.reason {
				t.Fatalf("absent %t, reason %q: %v", c.Absent, c.ReasonCode, c.Problems)
			}
			if test.problem != "" && (len(c.Problems) == 0 || !strings.Contains(c.Problems[0], test.problem)) {
				t.Fatalf("the problems are %v", c.Problems)
			}
			if good := test.reason == "" && !test.absent; good != (c.Encoded != nil) {
				t.Fatalf("there is a content: %t", c.Encoded != nil)
			}
		})
	}
}

func TestPreparedVersionIsWhatWasRead(t *testing.T) {
	file := "environments:\n  prod:\n    minimumApprovers: 2\n"
	c := prepare("prod", "main", baseline{dialect: model.NewestDialect}, fetchedWith(emptyCatalog, file))
	if len(c.Problems) > 0 {
		t.Fatal(c.Problems)
	}
	opened, err := planning.DecodeVersion(c.Encoded)
	if err != nil {
		t.Fatal(err)
	}
	if len(opened.Files) != 1 || string(opened.Files[0].Content) != emptyCatalog || string(opened.Policy) != string(c.next.GetCanonical()) {
		t.Fatalf("the content holds %+v", opened)
	}
	m := c.command(7, start)
	if m.GetIdStem() != "prod-20231114-221320" || m.GetExpectedSequence() != 7 || m.GetNextPolicy().GetMinimumApprovers() != 2 {
		t.Fatalf("the command is %+v", m)
	}
	again := prepare("prod", "main", baseline{dialect: model.NewestDialect, digest: c.Digest}, fetchedWith(emptyCatalog, file))
	if again.Digest != c.Digest {
		t.Fatal("equal files, another digest")
	}
}

// A policy that no longer requires approval raises the risk of a plan, even if nothing else changes.
func TestChangeOfPolicyRaisesTheRisk(t *testing.T) {
	m, _ := parsertest.Parse("prod", []parser.File{{Path: "environments/prod/metadata.json", Content: []byte(emptyCatalog)}})
	plain := prepare("prod", "main", baseline{dialect: model.NewestDialect, digest: "d", model: m}, fetchedWith(emptyCatalog, ""))
	changed := prepare("prod", "main", baseline{dialect: model.NewestDialect, digest: "d", model: m}, fetchedWith(emptyCatalog, "environments:\n  prod:\n    requiresApproval: false\n"))
	if len(plain.Problems)+len(changed.Problems) > 0 {
		t.Fatal(plain.Problems, changed.Problems)
	}
	if plain.plan.Risk != model.RiskLow || changed.plan.Risk <= plain.plan.Risk {
		t.Fatalf("risk without a change %s, with one of the policy %s", plain.plan.Risk, changed.plan.Risk)
	}
	if plain.Digest == changed.Digest {
		t.Fatal("another policy, the same digest")
	}
}

func TestProblemsOfFetchedFiles(t *testing.T) {
	c := unread("prod", "main", "c1", baseline{dialect: model.NewestDialect}, errors.New("no route"))
	if c.Code == "" || len(c.Problems) > 0 {
		t.Fatalf("%+v would be taken for a commit", c)
	}
	many := make([]string, 250)
	if got := limitProblems(many); len(got) != maxProblems+1 || got[maxProblems] != "and 150 more" {
		t.Fatalf("%d problems are kept", len(got))
	}
}

func TestPolicyValue(t *testing.T) {
	p := policy.Default("production")
	p.MinimumApprovers = 3
	value, err := p.Value()
	if err != nil {
		t.Fatal(err)
	}
	if !value.GetRequiresApproval() || value.GetMinimumApprovers() != 3 || !value.GetAutoRollback() ||
		value.GetMinimumRisk() != pb.RiskValue_RISK_VALUE_MEDIUM || value.GetApprovalTimeoutMs() != 24*3_600_000 ||
		!value.GetApproveRewrite() || !value.GetApproveAfterRollback() {
		t.Fatalf("the value is %+v", value)
	}
	back, err := policy.FromNormalised(value.GetCanonical())
	if err != nil {
		t.Fatal(err)
	}
	again, err := back.Value()
	if err != nil || string(again.GetCanonical()) != string(value.GetCanonical()) {
		t.Fatalf("the canonical text reads as something else: %v", err)
	}
}

// A data file that an operator removed gets into no version, neither by its hash nor as a part of it. A file that no data
// source reads stays out of versions with hashes, and keeps nothing from being deployed.
func TestRemovedDataFileIsInNoVersion(t *testing.T) {
	source := func(name string) string {
		return `{"datasources": [{"id": "files", "type": "GeoJSON", "path": "data/` + name + `"}]}`
	}
	for _, test := range []struct {
		name, sources string
		refused       bool
	}{
		{"read by a data source", source("private.geojson"), true},
		{"as a whole, because no data source has a path", `{"datasources": []}`, true},
		{"beside the file that is read", source("public.geojson"), false},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := fetchedWith(emptyCatalog, "")
			for _, name := range []string{"private", "public"} {
				r.Files = append(r.Files, gitsync.File{
					Path: "environments/prod/data/" + name + ".geojson", Content: []byte(`{"type":"FeatureCollection","features":[]}`),
					SHA256: strings.Repeat(name[1:2], 64), Size: 42,
				})
			}
			r.Files = append(r.Files, gitsync.File{Path: "environments/prod/datasources.json", Content: []byte(test.sources)})
			c := prepare("prod", "main", baseline{dialect: model.NewestDialect, refuses: func(sha256, path string) error {
				if path == "environments/prod/data/private.geojson" {
					return &fsm.Refusal{Class: fsm.ClassInvalid, Reason: "data_removed", Message: path + " was removed"}
				}
				return nil
			}}, r)
			if refused := c.ReasonCode == "data_removed" && c.Encoded == nil && len(c.Problems) == 1; refused != test.refused || (!refused && c.Encoded == nil) {
				t.Errorf("reason %q, problems %v, content %t", c.ReasonCode, c.Problems, c.Encoded != nil)
			}
		})
	}
}

func TestCandidatesThatAreOutOfDate(t *testing.T) {
	r := newRig(t)
	c := r.candidate("c1", "one")
	// which is not deployed any more
	c.planJSON = []byte("{}")
	c.plan.FromCommit = "c0"
	r.in.Candidates["prod"] = c
	r.decides("reread main", "wake 2000")
}

func TestActiveVersionThatCannotBeRead(t *testing.T) {
	r := newRig(t)
	broken := r.candidate("c1", "{")
	r.upload(broken)
	for name, digest := range map[string]string{"missing": "none", "broken": broken.Digest} {
		if _, err := readActive(nil, r.store.State(), &fsm.Environment{Name: "prod", Active: &fsm.Active{Digest: digest}}); !errors.Is(err, errActiveUnreadable) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The files that a fetched commit has with a hash are data files.
func TestCandidateClassifiesDataFiles(t *testing.T) {
	c := newCommitFiles(&gitsync.Result{Files: []gitsync.File{
		{Path: "environments/prod/metadata.json", Content: []byte("{}")}, {Path: "environments/prod/data/a.geojson", SHA256: "b"},
		{Path: "environments/prod/data/b.json", Content: []byte("{}")},
	}}, nil)
	if len(c.files) != 2 || len(c.data) != 1 || c.data[0].SHA256 != "b" {
		t.Errorf("%d files, data %+v", len(c.files), c.data)
	}
	for dialect, want := range map[model.Dialect]bool{model.Dialect(3): false, model.Dialect(2): true} {
		if c.lacks(planning.StoredVersion{Files: []parser.File{{Path: "x"}}}, dialect) != want {
			t.Errorf("in dialect %d a file is missing: %t", dialect, !want)
		}
	}
}
