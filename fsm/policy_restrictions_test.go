package fsm

import (
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestOnlyDeploymentsLiftRestrictions(t *testing.T) {
	for kind, want := range map[Kind]string{Deploy: "a c d e f g h j z", Rollback: "a b c d e f g h i j z"} {
		c := newChange(New(), Entry{}, &pb.Envelope{})
		c.versions.put(&Version{Digest: "next", Restrictions: []string{"a", "z"}})
		c.putRestrictions("production", strings.Fields("a b c d e f g h i j"))
		c.putRestrictions("staging", []string{"b"})
		lifted := newState(Meta{}, c.tables).LiftedRestrictions("production", func(entry string) bool { return entry == "a" || entry == "b" || entry == "i" })
		c.restrict("production", &Operation{Kind: kind, Digest: "next"}, lifted)
		after := newState(Meta{}, c.tables)
		if got := strings.Join(after.Restrictions("production"), " "); got != want || len(after.Restrictions("staging")) != 1 {
			t.Errorf("%s: %s, and in staging %q", kind, got, after.Restrictions("staging"))
		}
	}
}

func TestRestoreMergesRestrictions(t *testing.T) {
	present := newChange(New(), Entry{}, &pb.Envelope{})
	backup := newChange(New(), Entry{}, &pb.Envelope{})
	present.putRestrictions("production", []string{"b"})
	present.putRestrictions("staging", []string{"c"})
	backup.putRestrictions("production", []string{"a"})
	backup.keepRestrictions(newState(Meta{}, present.tables))
	after := newState(Meta{}, backup.tables)
	if got := slices.Concat(after.Restrictions("production"), after.Restrictions("staging")); !slices.Equal(got, []string{"a", "b", "c"}) {
		t.Errorf("%q", got)
	}
}
