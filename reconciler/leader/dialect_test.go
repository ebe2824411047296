package leader

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/reconciler/checkout"
)

const sources = `{"datasources": [{"id": "pg", "type": "PostgreSQL", "connectionString": "${DB}"}]}`

// hiding is an environment whose layer shows only the column name. Earlier releases ignore the setting that says so.
const hiding = `{"services": [{"id": "s", "title": "S", "layers": [{"id": "cities", "title": "Cities", "datasource": "pg", "table": "cities",
"geometryColumn": "geom", "geometryType": "Point", "srid": 4326, "fields": [{"name": "name", "type": "string"}]}]}]}`

func commitOf(sha, metadata string) *gitsync.Result {
	return &gitsync.Result{Commit: gitsync.CommitInfo{SHA: sha}, Files: []gitsync.File{
		{Path: "environments/prod/datasources.json", Content: []byte(sources)},
		{Path: "environments/prod/metadata.json", Content: []byte(metadata)},
	}}
}

// find has a watcher evaluate a commit, and checks how often it reads the repository.
func find(t *testing.T, l *BranchWatcher, r *rig, fetched *gitsync.Result, asked int) *Candidate {
	t.Helper()
	found := l.Find(r.store.State(), r.env(), fetched.Commit.SHA, func(gitsync.Request) (*gitsync.Result, error) {
		asked--
		if asked < 0 {
			return nil, errors.New("the repository is asked again")
		}
		return fetched, nil
	})
	if asked != 0 || found.Candidate == nil {
		t.Fatalf("asked %d times too few, found %+v", asked, found)
	}
	return found.Candidate
}

// A commit that earlier releases would misread waits until every node can read it. Its error says what it waits for,
// and it continues without a new commit. The rule is the same for all dialects, and the test uses the first two.
func TestCommitWaitsForTheFormat(t *testing.T) {
	r := newRigIn(t, format.Initial)
	l := r.newWatcher()
	r.says("a", 2)
	r.says("b", 2)
	fetched := commitOf("c1", hiding)
	c := find(t, l, r, fetched, 1)
	if c.Code != codeFormat || c.Encoded != nil || !strings.Contains(c.Err, "metadata.json:2:") || !strings.HasSuffix(c.Err, "upgrade c") {
		t.Fatalf("it does not wait for the node c: %q %q", c.Code, c.Err)
	}
	r.says("c", 2)
	c = find(t, l, r, fetched, 0)
	if !strings.HasSuffix(c.Err, "run `honua cluster finish-upgrade`") {
		t.Fatalf("it does not name the command: %q", c.Err)
	}
	r.raise(fsm.FormatVersion)
	c = find(t, l, r, fetched, 1)
	opened, err := planning.DecodeVersion(c.Encoded)
	if c.Code != "" || err != nil || opened.Dialect != model.Dialect(2) {
		t.Fatalf("it still waits: %q %q, %v", c.Code, c.Err, err)
	}
}

// While a commit waits for a format, polls count as successes, and the state shows what the commit waits for.
func TestWaitingIsNoFailure(t *testing.T) {
	r := newRig(t)
	old := newRigIn(t, format.Initial)
	c := find(t, old.newWatcher(), old, commitOf("c1", hiding), 1)
	r.in.Polls["main"] = Poll{Branch: "main", Head: "c1"}
	r.in.Candidates["prod"] = c
	before := r.env().Counters.Success
	r.carryOut()
	e := r.env()
	if e.Counters.Success != before+1 || e.LastPoll != r.in.Now || e.PollErrorCode != "" || !strings.Contains(e.PollError, waitsForUpgrade) {
		t.Fatalf("%d successes after %d, last poll %d, error %q %q", e.Counters.Success, before, e.LastPoll, e.PollErrorCode, e.PollError)
	}
	if e.LatestCommit != "c1" || len(e.Waiting) > 0 {
		t.Errorf("the newest commit is %q, and %d deployments wait", e.LatestCommit, len(e.Waiting))
	}
}

// I12: builds before and after an upgrade give a commit the same digest. A version that the first dialect can read keeps
// its digest, whatever format is in effect.
func TestI12OneDigestInEveryFormat(t *testing.T) {
	r := newRigIn(t, format.Initial)
	fetched := commitOf("c1", emptyCatalog)
	before := find(t, r.newWatcher(), r, fetched, 1)
	r.raise(fsm.FormatVersion)
	after := find(t, r.newWatcher(), r, fetched, 1)
	if before.Digest == "" || before.Digest != after.Digest {
		t.Fatalf("one commit has the digests %.7s and %.7s", before.Digest, after.Digest)
	}
}

// A setting that earlier releases ignored has no effect on a version that they activated, only a warning. It takes
// effect with the next commit under the new format.
func TestActiveVersionIsObeyedFromTheNextCommitOn(t *testing.T) {
	fetched := commitOf("c2", hiding)
	files, _ := checkout.Split(fetched.Files)
	_, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: files})
	if err != nil {
		t.Fatal(err)
	}
	b := baseline{digest: digest, model: parser.ParseWith(model.Dialect(1), "prod", files, nil).Model, dialect: model.Dialect(1)}
	c := prepare("prod", "main", b, fetched)
	if c.Code != "" || c.Digest != digest || !c.plan.Empty() || len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], "fields") {
		t.Fatalf("code %q, digest %.7s, warnings %q", c.Code, c.Digest, c.Warnings)
	}
	b.dialect = model.NewestDialect
	c = prepare("prod", "main", b, fetched)
	if c.Code != "" || c.Digest == digest || len(c.plan.Modified) != 1 {
		t.Fatalf("code %q, digest %.7s, plan %+v", c.Code, c.Digest, c.plan)
	}
}

// Rules that are newer than the active version do not refuse a commit that leaves the version unchanged.
func TestNewRulesSpareWhatIsActive(t *testing.T) {
	fetched := commitOf("c2", `{"services": [], "Services": []}`)
	files, _ := checkout.Split(fetched.Files)
	_, digest, err := planning.EncodeVersion(planning.StoredVersion{Files: files})
	if err != nil {
		t.Fatal(err)
	}
	b := baseline{digest: digest, model: parser.ParseWith(model.Dialect(1), "prod", files, nil).Model, dialect: model.NewestDialect}
	if c := prepare("prod", "main", b, fetched); len(c.Problems) > 0 || c.Digest != digest || len(c.Warnings) == 0 {
		t.Errorf("problems %q, warnings %q", c.Problems, c.Warnings)
	}
	b = baseline{dialect: model.NewestDialect}
	if c := prepare("prod", "main", b, fetched); len(c.Problems) == 0 {
		t.Error("a new commit is let in")
	}
}

// A commit is refused if its policy file names an environment that does not exist, unless the commit changes nothing.
func TestPolicyOfNoEnvironment(t *testing.T) {
	fetched := fetchedWith(emptyCatalog, "environments:\n  Prod: {requiresApproval: true}\n")
	fetched.Environments = []string{"prod"}
	c := prepare("prod", "main", baseline{dialect: model.NewestDialect}, fetched)
	if c.ReasonCode != "policy_invalid" || len(c.Problems) != 1 || !strings.Contains(c.Problems[0], `did you mean "prod"?`) {
		t.Fatalf("%q %q", c.ReasonCode, c.Problems)
	}
	if c.Digest != "" {
		t.Error("the same files without a policy would be held")
	}
	plain := prepare("prod", "main", baseline{dialect: model.NewestDialect}, fetchedWith(emptyCatalog, ""))
	c = prepare("prod", "main", baseline{dialect: model.NewestDialect, digest: plain.Digest}, fetched)
	if len(c.Problems) > 0 {
		t.Errorf("a commit that changes nothing is refused: %q", c.Problems)
	}
	fetched.Environments = []string{"test"}
	c = prepare("prod", "main", baseline{dialect: model.NewestDialect, environments: map[string]policy.Follower{"Prod": {}}}, fetched)
	if len(c.Problems) > 0 {
		t.Errorf("an environment of the settings is taken for none: %q", c.Problems)
	}
}

// I5: prod has the same default policy as production.
func TestI5ShortNamesHaveTheDefaultsOfLongOnes(t *testing.T) {
	fetched := fetchedWith(emptyCatalog, "environments:\n  prod: {minimumApprovers: 2}\n")
	c := prepare("prod", "main", baseline{dialect: model.NewestDialect}, fetched)
	if len(c.Problems) > 0 || !c.next.GetRequiresApproval() {
		t.Errorf("approval %t, problems %q", c.next.GetRequiresApproval(), c.Problems)
	}
}

func TestWarningsAreBounded(t *testing.T) {
	var c Candidate
	c.warn(make([]model.Problem, maxWarnings+3))
	if len(c.Warnings) != maxWarnings+1 || !strings.HasPrefix(c.Warnings[maxWarnings], "and 3 more") {
		t.Errorf("%d warnings, the last: %s", len(c.Warnings), c.Warnings[len(c.Warnings)-1])
	}
	c.needs = model.NewestDialect
	if c.waits(newRigIn(t, format.Floor).store.State()) {
		t.Error("a commit that was read waits for a format")
	}
}

// If a policy file sets removedFeaturesRisk to its default value, Honua 0.9.0 and later store the setting, while earlier
// releases omit it. The stored policy is part of the version's digest, which an upgrade alone must not change. After an
// upgrade, the setting is therefore stored only with the next commit that changes the environment's files.
func TestStatedDefaultLossRuleIsStoredFromTheNextChangeOn(t *testing.T) {
	commit := func(trees int) *gitsync.Result {
		fetched := treesOf("c1", trees)
		fetched.Policy = []byte("environments: {prod: {removedFeaturesRisk: {share: 0.5, risk: High}}}")
		return fetched
	}
	released := prepare("prod", "main", baseline{dialect: dialects.ChangeLimits}, commit(10))
	upgraded := baseline{dialect: model.NewestDialect, digest: released.Digest}
	for trees, wantStored := range map[int]bool{10: false, 11: true} {
		c := prepare("prod", "main", upgraded, commit(trees))
		stored := strings.Contains(string(c.next.GetCanonical()), "removedFeaturesRisk")
		if _, err := policy.FromNormalised(c.next.GetCanonical()); err != nil || stored != wantStored || (c.Digest == released.Digest) == wantStored {
			t.Errorf("with %d trees, the digest is %s after %s, and the policy %s (%v)", trees, c.Digest, released.Digest, c.next.GetCanonical(), err)
		}
	}
}

func TestPolicyInDaysHasTheDigestOfOneInHours(t *testing.T) {
	fetched := fetchedWith(emptyCatalog, "environments:\n  prod: {approvalTimeout: 3d}\n")
	c := prepare("prod", "main", baseline{dialect: dialects.DayUnit}, fetched)
	inHours := prepare("prod", "main", baseline{dialect: dialects.DayUnit}, fetchedWith(emptyCatalog, "environments:\n  prod: {approvalTimeout: 72h}\n"))
	if c.Code != "" || c.Digest == "" || c.Digest != inHours.Digest {
		t.Errorf("got the code %q and the digest %q, want the digest %q", c.Code, c.Digest, inHours.Digest)
	}
}
