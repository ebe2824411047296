package clusterapply

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// task is something that an operator does with one run.
type task struct {
	start   func(*testing.T) *world
	arrange func(*world)
	// done reports whether a host has the result.
	done func(*world, Host) bool
}

func tasks() map[string]task {
	isMember := func(_ *world, host Host) bool { return host.HasState && host.Service == Running }
	return map[string]task{
		"install": {newWorld, func(*world) {}, isMember},
		"grow": {newRunningWorld, func(w *world) {
			w.must(w.dir.AddNode(must(nodearchive.ParseNode("n4=192.0.2.4")), w.contexts, time.Now()))
			w.hosts["n4"] = &fakeHost{Host: emptyHost()}
		}, isMember},
		"change settings": {newRunningWorld, func(w *world) {
			w.write(nodearchive.SharedSettings, settingsWith(lockout))
			w.wanted = shared(300)
		}, func(w *world, host Host) bool {
			return bytes.Contains(host.LoadedSettings, []byte("grace")) && w.inForce.GitOps.HistoryLimit == 300
		}},
		"change a password": {
			newRunningWorld, func(w *world) { w.write(nodearchive.Environment, []byte("DB_PASSWORD=new")) },
			func(_ *world, host Host) bool { return string(host.Environment) == "DB_PASSWORD=new" },
		},
		"upgrade": {
			newRunningWorld, func(w *world) { w.request.Upgrade = testBinary("next", "2.0.0") },
			func(_ *world, host Host) bool { return host.Version == "2.0.0" },
		},
		"move to a new CA": {newRunningWorld, func(w *world) { must(w.dir.BeginCARotation(time.Now())) }, func(w *world, host Host) bool {
			trusted := tlsfiles.Certificates(host.CA)
			pending, _ := w.dir.NextCA()
			isNew := time.Since(trusted[0].NotBefore) < time.Hour // the directory is older
			return pending == nil && len(trusted) == 1 && isNew && tlsfiles.IssuedBy(w.dir.AdminCertificate(), trusted...)
		}},
	}
}

// The world checks after each call that no node is endangered.
func TestSecondRunFinishesAfterAnyCallFails(t *testing.T) {
	stride := 1
	if testing.Short() {
		stride = 7
	}
	for name, task := range tasks() {
		for _, failsAfter := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/after its effect: ", failsAfter), func(t *testing.T) {
				t.Parallel()
				failAt := 1
				for failsOnce(t, task, failAt, failsAfter) {
					failAt += stride
				}
				if failAt == 1 {
					t.Error("no call has failed")
				}
			})
		}
	}
}

// failsOnce runs a task with a fault in one call, and then without. It returns false if the task has no such call.
func failsOnce(t *testing.T, task task, failAt int, failsAfter bool) bool {
	t.Helper()
	w := task.start(t)
	task.arrange(w)
	w.failAt = failAt
	w.failsAfter = failsAfter
	err := w.apply()
	injected := w.calls >= failAt
	if errors.Is(err, errInjected) != injected {
		t.Fatalf("call %d of %d failed, and the run returned %v", failAt, w.calls, err)
	}
	w.failAt = 0
	if err := w.apply(); err != nil {
		t.Fatalf("the run after a fault in call %d: %v", failAt, err)
	}
	if rest := summary(NewPlan(w.facts())); rest != "" {
		t.Errorf("after a fault in call %d, this is left: %s", failAt, rest)
	}
	for name, host := range w.hosts {
		if !task.done(w, host.Host) {
			t.Errorf("after a fault in call %d, %s lacks the result", failAt, name)
		}
	}
	return injected
}

func TestNothingChangesUnlessEveryHostPassesItsCheck(t *testing.T) {
	for name, task := range tasks() {
		t.Run(name, func(t *testing.T) {
			w := task.start(t)
			task.arrange(w)
			w.refuses = "n3"
			if err := w.apply(); err == nil || !strings.Contains(err.Error(), "n3 failed its check: a file is missing") || w.changes > 0 {
				t.Errorf("%d changes, and the error %v", w.changes, err)
			}
		})
	}
}

func TestNodeThatDoesNotRejoinGetsItsPreviousFiles(t *testing.T) {
	w := newRunningWorld(t)
	w.write(nodearchive.Environment, []byte("DB_PASSWORD=wrong"))
	w.request.Upgrade = testBinary("next", "2.0.0")
	w.broken = "n1"
	err := w.apply()
	if err == nil || !strings.Contains(err.Error(), "the log of n1") || !strings.Contains(err.Error(), "its previous files again") {
		t.Errorf("got %v", err)
	}
	for name, host := range w.hosts {
		if host.Environment != nil || host.Version != "1.0.0" {
			t.Errorf("%s has %q and version %s", name, host.Environment, host.Version)
		}
	}
}

func TestNewNodeThatDoesNotJoinShowsItsLog(t *testing.T) {
	w := newRunningWorld(t)
	tasks()["grow"].arrange(w)
	w.broken = "n4"
	err := w.apply()
	if err == nil || !strings.Contains(err.Error(), "the log of n4") || !strings.Contains(err.Error(), "n4 was started") {
		t.Errorf("got %v", err)
	}
}

func TestRunShowsTheWarningsOfTheChecks(t *testing.T) {
	w := newWorld(t)
	plan := NewPlan(w.facts())
	var progress strings.Builder
	w.must(Runner{Dir: w.dir, Machines: w, Control: w, Progress: &progress}.Run(t.Context(), &plan))
	if got := strings.Count(progress.String(), "Warning: use a larger disk"); got != 3 {
		t.Errorf("%d warnings for three hosts:\n%s", got, &progress)
	}
}
