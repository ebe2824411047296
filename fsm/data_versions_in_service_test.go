package fsm_test

import (
	"slices"
	"testing"
)

func TestVersionsInServiceAreTheActiveTheStagedAndTheRollbackTarget(t *testing.T) {
	l := newLab(t)
	var next string
	for _, step := range []struct {
		name string
		do   func()
		want []string
	}{
		{"no deployment", func() {}, nil},
		{"the first", func() { l.deploy("production", "c1") }, []string{"c1"}},
		{"the second", func() { l.deploy("production", "c2") }, []string{"c2", "c1"}},
		{"the third", func() { l.deploy("production", "c3") }, []string{"c3", "c2"}},
		{"the fourth waits", func() { next = l.commit("production", "c4") }, []string{"c3", "c2"}},
		{"the fourth is staged", func() { l.ok(l.begin("production", next)) }, []string{"c3", "c4", "c2"}},
	} {
		step.do()
		got := l.state.VersionsInService(l.env("production"))
		same := len(got) == len(step.want)
		for _, version := range got {
			same = same && slices.ContainsFunc(step.want, func(commit string) bool { return digestOf(commit) == version.Digest })
		}
		if !same {
			t.Errorf("%s: %d versions are in service, want %q", step.name, len(got), step.want)
		}
	}
}
