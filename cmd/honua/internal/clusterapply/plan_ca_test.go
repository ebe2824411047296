package clusterapply

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// phasesOf lists the steps of a plan, with the phase instead of the action for those of a move to a new CA.
func phasesOf(plan Plan) string {
	names := map[caPhase]string{
		trustBoth: "both", switchCA: "switch", reissue: "reissue", awaitReissued: "await", trustNew: "new", retireCA: "retire",
	}
	var steps []string
	for _, step := range plan.Steps {
		name := string(step.Action)
		if step.Action == RotateCA {
			name = names[step.phase]
		}
		steps = append(steps, strings.TrimSuffix(name+":"+step.Node, ":"))
	}
	return strings.Join(steps, " ")
}

func TestInterruptedMoveToANewCAContinuesWithTheStepsThatRemain(t *testing.T) {
	const ending = "await new:n1 new:n2 new:n3 retire"
	const fromSwitch = "switch reissue:n1 reissue:n2 reissue:n3 " + ending
	w := newRunningWorld(t)
	must(w.dir.BeginCARotation(time.Now()))
	whole := NewPlan(w.facts())
	runner := Runner{Dir: w.dir, Machines: w, Control: w, Progress: io.Discard}
	for done, want := range []string{
		"both:n1 both:n2 both:n3 " + fromSwitch,
		"both:n2 both:n3 " + fromSwitch,
		"both:n3 " + fromSwitch,
		fromSwitch,
		"update:n1 update:n2 update:n3 " + ending,
		"update:n2 update:n3 " + ending,
		"update:n3 " + ending,
		ending,
		ending, // a wait leaves no record, so the next run repeats it
		"await new:n2 new:n3 retire",
		"await new:n3 retire",
		"await retire",
		"",
	} {
		if got := phasesOf(NewPlan(w.facts())); got != want {
			t.Fatalf("after %d steps:\ngot  %s\nwant %s", done, got, want)
		}
		if done < len(whole.Steps) {
			w.must(runner.Run(t.Context(), &Plan{Steps: whole.Steps[done : done+1]}))
		}
	}
}

// slowNodes is a cluster whose nodes have their new files, but fail one of the two waits of a move to a new CA.
type slowNodes struct {
	*world
	presented bool
}

func (s slowNodes) AwaitNextCA(ctx context.Context, presented bool) error {
	if presented == s.presented {
		return errInjected
	}
	return s.world.AwaitNextCA(ctx, presented)
}

func TestNoRunOfAMoveToANewCAPassesAFailedWait(t *testing.T) {
	w := newRunningWorld(t)
	must(w.dir.BeginCARotation(time.Now()))
	for run, presented := range []bool{false, false, true, true} {
		plan := NewPlan(w.facts())
		err := Runner{Dir: w.dir, Machines: w, Control: slowNodes{w, presented}, Progress: io.Discard}.Run(t.Context(), &plan)
		next, switched := w.dir.NextCA()
		if !errors.Is(err, errInjected) || next == nil || switched != presented {
			t.Fatalf("run %d: the directory has switched: %t; the error is %v", run, switched, err)
		}
		for name, host := range w.hosts {
			if trusted := len(tlsfiles.Certificates(host.CA)); trusted != 2 {
				t.Fatalf("run %d: %s trusts %d CAs", run, name, trusted)
			}
		}
	}
}

func TestMoveToANewCANeedsEveryNode(t *testing.T) {
	next := newSite().ca.Cert
	for name, test := range map[string]struct {
		arrange func(*site)
		blocked bool
	}{
		"all nodes run":              {func(*site) {}, false},
		"a caller with a token":      {func(s *site) { s.Caller = Caller{Name: "alice", Authentication: "token"} }, false},
		"a node that the run starts": {func(s *site) { s.down(3, s.withService(3, Failing)) }, false},
		"the last node is stopped":   {func(s *site) { s.down(3, s.withService(3, Stopped)) }, true},
		"a named node":               {func(s *site) { s.Request.Named = []string{"n1"} }, true},
		"a removed node":             {func(s *site) { s.remove(3) }, true},
		"an unlisted voter":          {func(s *site) { s.addMember("n4", "192.0.2.4:7700") }, true},
		"a node with another CA":     {func(s *site) { s.host(2).CA = newSite().ca.Cert }, true},
	} {
		for _, switched := range []bool{false, true} {
			s := newSite()
			s.Directory.NextCA = next
			s.Directory.SwitchedCA = switched
			test.arrange(s)
			plan := NewPlan(s.Facts)
			blocked := slices.ContainsFunc(plan.Blocked, func(f Finding) bool { return f.Code == "ca_rotation" })
			moves := slices.ContainsFunc(plan.Steps, func(step Step) bool { return step.Action == RotateCA })
			if blocked != test.blocked || moves == test.blocked {
				t.Errorf("%s, after the switch: %t: %s", name, switched, summary(plan))
			}
		}
	}
}
