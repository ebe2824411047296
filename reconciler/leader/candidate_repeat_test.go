package leader

import (
	"testing"

	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestI12UnchangedFilesArePlannedOnlyIfTheyNeedARecord(t *testing.T) {
	r := newPipelineRig(t, environment("dev"))
	empty := r.State()
	r.push("c1", "dev: a")
	r.runAll()
	r.expectLog("import a")
	r.push("c2", "dev: a")
	r.runAll()
	r.expectLog()
	r.expectRecorded("dev c2")

	// In this state, as after a restore, the version no longer waits.
	env := empty.Environment("dev")
	watcher := r.pipelines.watcher
	var decided Decisions
	decideCandidate(Inputs{State: empty, Candidates: watcher.known}, env, &decided)
	if len(decided.Reread) != 1 || len(decided.Proposals)+len(decided.Uploads) > 0 {
		t.Errorf("a candidate without a plan leads to %+v", decided)
	}
	found := watcher.Find(empty, env, "c2", func(request gitsync.Request) (*gitsync.Result, error) { return r.read(request), nil })
	if found.Candidate.planJSON == nil {
		t.Error("the commit is not planned")
	}
}

func TestCandidateRepeatsOnlyTheSameFilesAndPolicy(t *testing.T) {
	b := baseline{dialect: model.NewestDialect}
	earlier := prepare("prod", "main", b, fetchedWith(emptyCatalog, ""))
	for _, test := range []struct {
		catalog, policy string
		want            bool
	}{
		{emptyCatalog, "", true},
		{emptyCatalog + " ", "", false},
		{emptyCatalog, "environments: {prod: {minimumApprovers: 3}}", false},
		{emptyCatalog, "environments: [", false},
	} {
		b.earlier = earlier
		c := prepare("prod", "main", b, fetchedWith(test.catalog, test.policy))
		if c.unplanned != test.want || (c.Digest == earlier.Digest) != test.want {
			t.Errorf("%+v: unplanned is %t, with the digest %q", test, c.unplanned, c.Digest)
		}
	}
	if earlier.mayRepeat(&baseline{dialect: model.Dialect(5)}) || earlier.mayRepeat(&baseline{dialect: b.dialect, digests: []string{"old"}}) {
		t.Error("a digest is repeated although another dialect may be chosen")
	}
}
