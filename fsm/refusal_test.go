package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// refuse cancels a new commit in production, and returns the record of that refusal. The test lists its items.
func (l *lab) refuse(commit string, alter ...func(*pb.CreateDeployment)) *fsm.RefusedVersion {
	l.t.Helper()
	l.ownReviews = true
	l.advance(second)
	id := l.commit("production", commit, append(alter, func(m *pb.CreateDeployment) { m.Review = l.reviewOf("") })...)
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: id, Reason: "wrong"}))
	records := l.refusals()
	return records[slices.IndexFunc(records, func(r *fsm.RefusedVersion) bool { return r.DeploymentID == id })]
}

func (l *lab) refusals() []*fsm.RefusedVersion {
	return slices.Collect(l.state.RefusedVersions("production"))
}

// part returns the command that stores items, each written as "kind layer digest".
func (l *lab) part(r *fsm.RefusedVersion, offset uint32, last bool, items ...string) *pb.StoreRefusal {
	m := &pb.StoreRefusal{
		Environment: "production", ExpectedSequence: l.env("production").Sequence,
		Refusal: &pb.RefusalValue{Id: r.ID, Digest: r.Digest}, Offset: offset, Last: last,
	}
	for _, item := range items {
		words := append(strings.Fields(item), "")
		m.Items = append(m.Items, &pb.RefusedItemValue{Kind: words[0], Layer: words[1], Digest: words[2]})
	}
	return m
}

// hasItems fails the test unless these are the items of all refusals that have not ended.
func (l *lab) hasItems(want ...string) {
	l.t.Helper()
	var got []string
	for _, r := range l.refusals() {
		for _, item := range r.Items {
			if item.Kind != "" {
				got = append(got, strings.TrimSpace(fmt.Sprint(item.Kind, " ", item.Layer, " ", item.Digest)))
			}
		}
	}
	if !slices.Equal(got, want) {
		l.t.Errorf("the items are %q, want %q", got, want)
	}
}

func TestI39RefusedVersionsAreRetainedUntilTheirListIsComplete(t *testing.T) {
	l := newLab(t)
	r := l.refuse("bad")
	l.ok(l.lead(l.part(r, 0, false, "hold a")))
	for number := range 5 {
		other := l.refuse(fmt.Sprint("c", number))
		l.ok(l.lead(l.part(other, 0, true)))
	}
	if l.state.Version(r.Digest) == nil || len(l.refusals()) != 1 {
		t.Fatalf("the version is gone, or an empty refusal has stayed: %d", len(l.refusals()))
	}
	l.refused(l.lead(l.part(r, 2, true, "hold c")), fsm.ClassAborted, fsm.CodeChunkOutOfOrder)
	l.ok(l.lead(l.part(r, 1, true, "hold b")))
	l.refused(l.lead(l.part(r, 0, true)), fsm.ClassAborted, fsm.CodeChunkOutOfOrder)
	l.hasItems("hold a", "hold b")
	if l.state.Version(r.Digest) != nil {
		t.Error("the version is still retained")
	}
}

func TestI39OnlyACompletedDeploymentEndsItsItems(t *testing.T) {
	l := newLab(t)
	r := l.refuse("bad")
	l.ok(l.lead(l.part(r, 0, true, "hold a", "content a 1", "hold b")))
	for _, response := range []string{"a: it fails", "a"} {
		l.hasItems("hold a", "content a 1", "hold b")
		id := l.commit("production", "fix "+response, func(m *pb.CreateDeployment) { m.Review = l.reviewOf("") })
		l.ok(l.beginReviewed(id, l.reviewOf(id), &pb.RefusalEndValue{Id: r.ID, Digest: r.Digest, Items: []byte{1}}))
		l.ok(l.stage("production", "a", "b", "c"))
		l.ok(l.activate("production"))
		l.ok(l.finish("production", response, "b", "c"))
	}
	l.hasItems("content a 1", "hold b")
}

func TestEndHoldNeedsEnoughPeopleAndLeavesContent(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	r := l.refuse("bad", func(m *pb.CreateDeployment) { m.Contributors = []*pb.ContributorValue{{Name: "ada"}} })
	end := func(who string, layers ...string) fsm.Result {
		return l.submit(who, &pb.EndHoldCommand{Environment: "production", Layers: layers, Reason: "checked"})
	}
	l.refused(end("bea", "a"), fsm.ClassAborted, fsm.CodeBusy)
	all := []string{"hold a", "source a s", "replaceable a", "content a 1", "hold b"}
	l.ok(l.lead(l.part(r, 0, true, all...)))
	l.refused(end("ada", "a"), fsm.ClassDenied, fsm.CodeContributor)
	l.refused(end("bea", "a", "c"), fsm.ClassPrecondition, fsm.CodeNotOnHold)
	l.refused(l.submit("bea", &pb.EndHoldCommand{Environment: "production", Layers: []string{"a"}}), fsm.ClassInvalid, fsm.CodeNoReason)
	l.ok(end("bea", "a"))
	l.ok(end("BEA", "a"))
	l.ok(end("cyd", "b"))
	l.hasItems(all...)
	l.ok(end("cyd", "a"))
	l.hasItems("content a 1", "hold b")
}

func TestEndHoldNeedsTwoPeopleIfContributorsAreUnknown(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	r := l.refuse("bad", func(m *pb.CreateDeployment) { m.ContributorsUnknown = true })
	l.ok(l.lead(l.part(r, 0, true, "hold *")))
	for _, who := range []string{"bea", "cyd"} {
		l.hasItems("hold *")
		l.ok(l.submit(who, &pb.EndHoldCommand{Environment: "production", Layers: []string{"*"}, Reason: "checked"}))
	}
	l.hasItems()
}

func TestEnvironmentRemembersTheNewestRefusedContent(t *testing.T) {
	l := newLab(t)
	l.ok(l.lead(l.part(l.refuse("oldest"), 0, true, "hold a", "replaceable a", "content a 1")))
	l.ok(l.lead(l.part(l.refuse("large"), 0, true, slices.Repeat([]string{"content b 2"}, 9_999)...)))
	if items := l.refusals()[0].Items; items[2].Digest != "1" {
		t.Fatalf("within the limit, the oldest refusal has %v", items)
	}
	l.ok(l.lead(l.part(l.refuse("newest"), 0, true, "content c 3")))
	if items := l.refusals()[0].Items; !slices.Equal(items, []fsm.RefusedItem{{Kind: fsm.ItemHold, Layer: "a"}, {}, {}}) {
		t.Errorf("beyond the limit, the oldest refusal has %v", items)
	}
}

func TestI39RestoreKeepsTheRefusalsOfBoth(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	l.ok(l.lead(l.part(l.refuse("before"), 0, true, "hold a", "hold b")))
	file := l.save()
	l.ok(l.submit("bea", &pb.EndHoldCommand{Environment: "production", Layers: []string{"a"}, Reason: "checked"}))
	l.ok(l.lead(l.part(l.refuse("after"), 0, true, "hold c")))
	l.ok(l.restore(l.bringBackup(file, len(file)), false))
	l.hasItems("hold a", "hold b", "hold c")
}

// rollBackByHand rolls production back, and gives each new record of a refusal one item.
func (l *lab) rollBackByHand(to string) {
	l.t.Helper()
	l.ownReviews = true
	l.ok(l.rollback("production", to))
	l.run("production", "")
	for _, r := range l.refusals() {
		if !r.Complete {
			l.ok(l.lead(l.part(r, 0, true, "content a "+l.commitWith(r.Digest))))
		}
	}
}

func (l *lab) commitWith(digest string) string {
	for d := range l.state.Deployments("production") {
		if d.Digest == digest {
			return d.Commit
		}
	}
	return ""
}

// Each number in a script is the target of a rollback, after c1 to c4 were deployed.
func TestI39RollbackRefusesWhatItPassesAndAReturnEndsOnlyItsTarget(t *testing.T) {
	for script, want := range map[string][]string{
		"1":     {"c2", "c3", "c4"},
		"3 1":   {"c2", "c3", "c4"},
		"1 4":   nil,
		"1 2":   {"c3", "c4"},
		"3 2 4": {"c3"},
	} {
		l := newLab(t)
		ids := map[string]string{}
		for _, number := range []string{"1", "2", "3", "4"} {
			ids[number] = l.deploy("production", "c"+number)
		}
		for number := range strings.FieldsSeq(script) {
			l.rollBackByHand(ids[number])
		}
		var got []string
		for _, r := range l.refusals() {
			got = append(got, r.Items[0].Digest)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s: %q are refused, want %q", script, got, want)
		}
	}
}
