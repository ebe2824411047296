package sim

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
)

// headQuestions records when the Git server was asked for the head of a branch.
type headQuestions struct {
	// asked is by term. answered is by the epoch in which the question was asked, and leaves out failures.
	asked, answered map[branchAt]bool
}

// branchAt is a branch in a term or an epoch.
type branchAt struct {
	branch string
	number uint64
}

// askHead asks the Git server for the head of the poller's branch.
func (p *poller) askHead() (string, error) {
	w := p.t.n.w
	w.book.questions.asked[branchAt{p.branch, p.t.term}] = true
	head, err := w.git.askHead(p.branch)
	if err == nil {
		w.book.questions.answered[branchAt{p.branch, p.State().Meta().Epoch}] = true
	}
	return head, err
}

// headConfirmed checks that a deployment starts only after its leader has asked Git, and only after Git has answered since
// the last restore (I21).
func (t *transition) headConfirmed(env *fsm.Environment, d *fsm.Deployment) {
	if !t.b.questions.asked[branchAt{env.Branch, t.entry.term}] {
		t.broken("I21", "deployment %s begins, and the leader of term %d has not asked Git", d.ID, t.entry.term)
	}
	if t.b.restored && !t.b.questions.answered[branchAt{env.Branch, t.prev.Meta().Epoch}] {
		t.broken("I21", "deployment %s begins, and Git has not answered since the restore", d.ID)
	}
}

// failGit lets all branches fail for a while.
func (w *world) failGit() {
	for _, b := range w.git.branches {
		b.fault = gitsync.ErrUnavailable
	}
	w.after(w.between(2000, 12_000), func() {
		for _, b := range w.git.branches {
			b.fault = nil
		}
	})
}
