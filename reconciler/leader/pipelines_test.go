package leader

import (
	"context"
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
)

func TestI22PollIsRecordedForEachEnvironmentOnItsOwn(t *testing.T) {
	r := newPipelineRig(t, environment("dev"), environment("prod"))
	r.push("c1", "dev: large1")
	r.expectRecorded("prod c1")
	dev := r.State().Environment("dev")
	prod := r.State().Environment("prod")
	if dev.PollDone != 0 || prod.PollDone != 1 || prod.Planning != nil {
		t.Errorf("dev is %+v, and prod %+v", dev, prod)
	}
	if p := dev.Planning; p == nil || p.Commit != "c1" || p.Step != "fetch" || fsm.SyncOf(dev) != fsm.OutOfSync {
		t.Errorf("dev is %v and shows %+v", fsm.SyncOf(dev), p)
	}
	polled := prod.LastPoll
	r.run(1)
	if p := r.State().Environment("dev").Planning; p == nil || p.Step != "compare" || len(r.State().Environment("dev").Waiting) > 0 {
		t.Errorf("after the download, dev shows %+v", p)
	}
	r.run(1)
	r.expectLog("download large1", "import large1")
	r.expectRecorded("dev c1", "prod c1")
	dev = r.State().Environment("dev")
	prod = r.State().Environment("prod")
	if dev.PollDone != 1 || dev.Planning != nil || len(dev.Waiting) != 1 || prod.LastPoll != polled {
		t.Errorf("in the end dev is %+v, and prod %+v", dev, prod)
	}
}

func TestGatedEnvironmentIsRecordedAfterItsSource(t *testing.T) {
	r := newPipelineRig(t, environment("lab"), environment("prod", "stage"), environment("stage"))
	r.push("c1", "stage: large1")
	r.expectRecorded("lab c1")
	if p := r.State().Environment("prod").Planning; p == nil || p.Step != "gate" {
		t.Errorf("prod shows %+v", p)
	}
	r.runAll()
	r.push("c2", "stage: large1", "prod: large2")
	r.run(1) // the download of prod
	r.expectRecorded("lab c2", "prod c1", "stage c2")
}

func TestI22ObsoleteWorkIsCancelled(t *testing.T) {
	for name, test := range map[string]struct {
		first, second string
		want          []string
	}{
		"a download is replaced":      {"large1", "large2", []string{"cancelled download large1", "download large2", "import large2"}},
		"a download is corrected":     {"large1", "small", []string{"cancelled download large1", "import small"}},
		"a download is still needed":  {"large1", "large1 small", []string{"download large1", "import large1", "import small"}},
		"half a download is needed":   {"large1 large2", "large1", []string{"cancelled download large1 large2", "download large1", "import large1"}},
		"another download is needed":  {"large1", "large1 large2", []string{"download large1", "download large2", "import large1", "import large2"}},
		"an import is replaced":       {"a", "b", []string{"cancelled import a", "import b"}},
		"an import is reverted":       {"a", "", []string{"cancelled import a"}},
		"an import is still needed":   {"a", "a b", []string{"import a", "import a", "import b"}},
		"an import yields to a fetch": {"a", "large1", []string{"cancelled import a", "download large1", "import large1"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newPipelineRig(t, environment("dev"))
			r.push("c1", "dev: "+test.first)
			r.push("c2", "dev: "+test.second)
			r.runAll()
			r.expectLog(test.want...)
			r.expectRecorded("dev c2")
			if deployments, _, _ := r.State().Counts(); deployments != 1 || len(r.pipelines.downloads) > 0 {
				t.Errorf("%d deployments, and %d downloads are left", deployments, len(r.pipelines.downloads))
			}
		})
	}
}

func TestImportContinuesWhileItsFileIsNeeded(t *testing.T) {
	r := newPipelineRig(t, environment("dev"))
	r.push("c1", "dev: a b")
	job := r.pipelines.pipeline("dev").running
	job.opening(job.candidate.Data[0].SHA256)
	r.push("c2", "dev: a c")
	r.runAll()
	r.expectLog("import a", "cancelled import b", "import a", "import c")
}

func TestBranchReturnsToACommitWhoseWorkWasCancelled(t *testing.T) {
	for _, file := range []string{"small", "large1"} {
		r := newPipelineRig(t, environment("dev"))
		r.push("c1")
		r.push("c2", "dev: "+file)
		r.branch = r.branch[:1]
		r.poll()
		r.runAll()
		r.push("c2", "dev: "+file)
		r.runAll()
		r.expectRecorded("dev c2")
	}
}

func TestI22EnvironmentsShareDownloadsButWaitOnlyForTheirOwnFiles(t *testing.T) {
	r := newPipelineRig(t, environment("dev"), environment("prod"), environment("stage"))
	r.push("c1", "dev: large1 large2", "prod: large1", "stage: large1")
	slow := r.jobs[1]
	r.jobs = r.jobs[:1]
	r.runAll()
	r.expectLog("download large1", "import large1", "import large1")
	r.expectRecorded("prod c1", "stage c1")
	r.jobs = append(r.jobs, slow)
	r.runAll()
	r.expectLog("download large2", "import large1", "import large2")
	r.expectRecorded("dev c1", "prod c1", "stage c1")
}

// The store does not keep a file that an operator has removed.
func TestFilesThatAreNotKeptAreNotDownloadedForEver(t *testing.T) {
	r := newPipelineRig(t, environment("a"), environment("b"), environment("c"))
	r.forgets = map[string]bool{"large1": true, "large2": true, "large3": true}
	r.push("c1", "a: large1 large2", "b: large2 large3", "c: large1 large3")
	r.runAll()
	r.expectRecorded("a c1", "b c1", "c c1")
}

func TestFailedDownloadIsReportedAndRetried(t *testing.T) {
	r := newPipelineRig(t, environment("dev"), environment("prod"), environment("stage"))
	r.failure = gitsync.ErrTimeout
	r.push("c1", "dev: large1", "stage: large1")
	r.runAll()
	r.expectLog("download large1")
	for name, want := range map[string]string{"dev": "fetch_timeout", "prod": "", "stage": "fetch_timeout"} {
		if got := r.State().Environment(name).PollErrorCode; got != want {
			t.Errorf("%s has the error %q", name, got)
		}
	}
	r.failure = nil
	r.poll()
	r.runAll()
	r.expectRecorded("dev c1", "prod c1", "stage c1")
}

// I19: a file that cannot be served fails the deployment, so that nobody is asked to approve it.
func TestBrokenFileFailsTheDeployment(t *testing.T) {
	r := newPipelineRig(t, environment("dev"))
	r.push("c1", "dev: largebroken")
	r.runAll()
	if d := r.State().Deployment(r.State().Environment("dev").CurrentID); d.State != fsm.Failed || d.ReasonCode != "validation_failed" {
		t.Errorf("%+v", d)
	}
}

// outrun pushes commits c1 to cN, each with another large file for stage, before any job runs.
func (r *pipelineRig) outrun(commits int) {
	for i := 1; i <= commits; i++ {
		r.push(fmt.Sprint("c", i), fmt.Sprint("stage: large", i))
	}
}

func TestI22FastBranchFinishesACommitAfterThreeCancellations(t *testing.T) {
	r := newPipelineRig(t, environment("lab"), environment("prod", "stage"), environment("stage"))
	r.outrun(7)
	if r.pipelines.Unpin(r.State()) {
		t.Fatal("the commit counts as finished")
	}
	r.runAll()
	r.expectLog("cancelled download large1", "cancelled download large2", "cancelled download large3", "download large4", "import large4")
	r.expectRecorded("lab c7", "prod c4", "stage c4")
	if done := r.State().Environment("stage").PollDone; done != 4 {
		t.Errorf("a sync for poll %d has ended, although its commit is not planned", done)
	}
	if !r.pipelines.Unpin(r.State()) || r.pipelines.Unpin(r.State()) {
		t.Fatal("the next poll is not requested once")
	}
	r.poll()
	r.runAll()
	r.expectRecorded("lab c7", "prod c7", "stage c7")
}

func TestCommitsThatCancelNothingDoNotPin(t *testing.T) {
	r := newPipelineRig(t, environment("stage"))
	for i := range 6 {
		r.push(fmt.Sprint("c", i), "stage: large1")
	}
	r.push("fix", "stage:")
	r.expectRecorded("stage fix")
}

func TestI21DroppedCommitIsNeverFinished(t *testing.T) {
	r := newPipelineRig(t, environment("stage"))
	r.outrun(5)
	r.branch = r.branch[:3]
	r.push("amended", "stage: small")
	r.runAll()
	r.expectLog("cancelled download large1", "cancelled download large2", "cancelled download large3", "cancelled download large4", "import small")
	r.expectRecorded("stage amended")
}

func TestI21CommitThatLostItsTagIsNeverFinished(t *testing.T) {
	for tagged, want := range map[string]bool{"c1": false, "c2": true, "": true} {
		r := newPipelineRig(t, environment("stage"))
		r.branch = []string{"c1", "c2"}
		r.pipelines.lookUpTags = func(context.Context, []string) (map[string]string, error) {
			return map[string]string{"v1": tagged}, nil
		}
		pinned := &pin{lines: []*pipeline{{name: "stage", poll: Poll{Head: "c1", Tag: "v1"}}}}
		if got := r.pipelines.dropped(t.Context(), pinned, Poll{Head: "c2", Tag: "v2"}); got != want {
			t.Errorf("v1 names %q: withdrawn is %t", tagged, got)
		}
	}
}

func TestFailedReadOfANewerCommitCancelsNothing(t *testing.T) {
	for file, want := range map[string][]string{"large1": {"download large1", "import large1"}, "small": {"import small", "import small"}} {
		r := newPipelineRig(t, environment("dev"))
		r.push("c1", "dev: "+file)
		r.readFailure = gitsync.ErrUnavailable
		r.push("c2", "dev: "+file)
		r.readFailure = nil
		r.poll()
		r.runAll()
		r.expectLog(want...)
		r.expectRecorded("dev c2")
	}
}
