package fsm

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// The hash of a table depends only on the records that are left, and not on how often each of them was put and dropped,
// in one change or in several (I11).
func TestHashCoversOnlyTheRemainingRecords(t *testing.T) {
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		left := map[string]*Hold{}
		holds := newTables().holds
		for change := range rapid.IntRange(1, 4).Draw(t, "changes") {
			before := holds
			records := slices.Collect(holds.all(""))
			for step := range rapid.IntRange(0, 8).Draw(t, "steps") {
				h := &Hold{Environment: "e", Digest: rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "digest"), Reason: fmt.Sprint(change, step)}
				if rapid.Bool().Draw(t, "put") {
					holds.put(h)
					left[h.Digest] = h
				} else {
					holds.drop(holds.schema.key(h))
					delete(left, h.Digest)
				}
				if rapid.Bool().Draw(t, "look") && holds.len() != len(left) {
					t.Fatalf("%d records in the middle of a change, not %d", holds.len(), len(left))
				}
			}
			holds.seal()
			if !slices.Equal(slices.Collect(before.all("")), records) {
				t.Fatal("the table before the change is no longer as it was")
			}
		}
		fresh := newTables().holds
		for _, h := range left {
			fresh.put(h)
		}
		fresh.seal()
		if holds.sum() != fresh.sum() || holds.len() != fresh.len() {
			t.Fatalf("the hash is not that of the %d records that are left", len(left))
		}
	})
}

// A table whose records are hashed late adds the same to the state hash as one that caches their hashes (I11).
func TestLateHashIsTheSame(t *testing.T) {
	late := *newTables().holds.schema
	late.late = true
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		a := newTables().holds
		b := newTable(&late)
		for range rapid.IntRange(1, 4).Draw(t, "changes") {
			for step := range rapid.IntRange(0, 8).Draw(t, "steps") {
				h := &Hold{Environment: "e", Digest: rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "digest"), Reason: fmt.Sprint(step)}
				if rapid.Bool().Draw(t, "put") {
					a.put(h)
					b.put(h)
				} else {
					a.drop(a.schema.key(h))
					b.drop(b.schema.key(h))
				}
			}
			a.seal()
			b.seal()
		}
		if a.sum() != b.sum() {
			t.Fatal("the hashes differ")
		}
	})
}

// Indexes have exactly the records of their table, also if a record gets another key in one of them. What an iterator
// yields does not depend on what is put meanwhile.
func TestIndexesFollowTheirTable(t *testing.T) {
	deployments := newTables().deployments
	for _, id := range []string{"a", "b", "c"} {
		deployments.put(&Deployment{ID: id, Environment: "e", Ordinal: 1, Commit: id})
		deployments.put(&Deployment{ID: id, Environment: "e", Ordinal: uint64(id[0]), Commit: id})
	}
	seen := ""
	for d := range deployments.by(byAge).all("") {
		deployments.drop(d.ID)
		seen += d.ID
		if n := deployments.len(); deployments.by(byAge).len() != n || deployments.by(byVersion).len() != n {
			t.Errorf("%d records, and %d and %d in the indexes", n, deployments.by(byAge).len(), deployments.by(byVersion).len())
		}
	}
	if seen != "abc" || deployments.len() != 0 {
		t.Errorf("the index has %q, and %d are left", seen, deployments.len())
	}
}

// Each table is declared once, with numbers of its own, in the order in which a snapshot is read.
func TestEachTableIsDeclaredOnce(t *testing.T) {
	var of tables
	for _, d := range declarations {
		d.create(&of)
	}
	ids := map[uint64]bool{0: true} // 0 is what exists once
	for i := range reflect.TypeFor[tables]().NumField() {
		table := reflect.ValueOf(of).Field(i)
		name := reflect.TypeFor[tables]().Field(i).Name
		if table.FieldByName("schema").IsNil() {
			t.Errorf("table %s is not declared", name)
			continue
		}
		if id := table.FieldByName("schema").Elem().FieldByName("id").Uint(); ids[id] {
			t.Errorf("table %s has the number %d of another one", name, id)
		} else {
			ids[id] = true
		}
	}
	if len(declarations) != len(ids)-1 {
		t.Errorf("%d declarations for %d tables", len(declarations), len(ids)-1)
	}
	if !slices.IsSortedFunc(declarations, func(a, b declaration) int { return cmp.Compare(a.kind, b.kind+1) }) {
		t.Error("the kinds do not ascend")
	}
}

// Knows returns true exactly if merging the report changes nothing.
func TestKnowsAgreesWithMerging(t *testing.T) {
	served := rapid.Custom(func(t *rapid.T) Served {
		return Served{
			Environment: rapid.SampledFrom([]string{"a", "b", "c"}).Draw(t, "environment"),
			Epoch:       rapid.Uint64Range(1, 2).Draw(t, "epoch"), Index: rapid.Uint64Range(1, 2).Draw(t, "index"),
			Digest: rapid.SampledFrom([]string{"x", "y"}).Draw(t, "digest"), Healthy: rapid.Bool().Draw(t, "healthy"),
		}
	})
	list := rapid.SliceOfNDistinct(served, 0, 3, func(s Served) string { return s.Environment })
	seed.LogCommand(t)
	rapid.Check(t, func(t *rapid.T) {
		n := &Node{}
		n.Serves = n.newest(list.Draw(t, "known"))
		reported := list.Draw(t, "reported")
		known := true
		for _, s := range reported {
			known = known && n.Knows(s)
		}
		if merged := n.newest(reported); known != slices.Equal(merged, n.Serves) {
			t.Fatalf("%+v is known: %v, merged into %+v it makes %+v", reported, known, n.Serves, merged)
		}
	})
}
