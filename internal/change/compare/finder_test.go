package compare

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// orchards returns two versions of a layer, in which trees are removed, added, moved and changed. A new one is at 0,0.
func orchards(t *testing.T) (old, next *registry.Layer) {
	t.Helper()
	var before, after []string
	for id := 1; id <= 60; id++ {
		lon := 7 + float64(id)/10
		kind := `"kind":"lime"`
		name := fmt.Sprintf(`,"name":"tree %d"`, id)
		if id%7 != 0 {
			before = append(before, tree(id, lon, kind+name))
		}
		switch id % 5 {
		case 0:
			continue
		case 1:
			lon += 0.01
		case 2:
			kind = `"kind":"oak"`
		}
		after = append(after, tree(id, lon, kind+name))
	}
	after = append(after, `{"type":"Feature","id":99,"geometry":{"type":"Point","coordinates":[0,0]},"properties":{"kind":"elm"}}`)
	return served(t, model.Layer{}, collection(before...)), served(t, model.Layer{}, collection(after...))
}

func find(t *testing.T, f *Finder, old, next *registry.Layer, o Options) Differences {
	t.Helper()
	o.Limit = InIndex
	found, err := f.Find(t.Context(), old, next, o)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestFinderPairsTwoVersionsOnce(t *testing.T) {
	old, next := orchards(t)
	var f Finder
	var first *comparison
	for _, o := range []Options{
		{}, {Box: &geo.BBox{MinX: 8, MaxX: 9, MaxY: 90}}, {Column: "kind"}, {Sign: model.SignOutliers}, {Edited: true}, {},
	} {
		got := find(t, &f, old, next, o)
		want := find(t, new(Finder), old, next, o)
		if diff := cmp.Diff(want, got); diff != "" || got.Total() == 0 {
			t.Errorf("%+v: %d features\n%s", o, got.Total(), diff)
		}
		kept, _ := f.kept.Get([2]version{versionOf(t, old), versionOf(t, next)})
		if first == nil {
			first = kept
		}
		if kept == nil || kept != first || f.kept.Len() != 1 {
			t.Fatalf("%+v: the versions were paired again", o)
		}
	}
}

func versionOf(t *testing.T, layer *registry.Layer) version {
	t.Helper()
	v, err := openVersion(t.Context(), layer)
	if err != nil {
		t.Fatal(err)
	}
	v.close()
	return v
}

func TestFinderKeepsNoCancelledComparison(t *testing.T) {
	old, next := orchards(t)
	versionOf(t, old) // opening a layer would fail first
	versionOf(t, next)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var f Finder
	if _, err := f.Find(ctx, old, next, Options{Limit: InIndex}); !errors.Is(err, context.Canceled) || f.kept.Len() > 0 {
		t.Errorf("%v, and %d comparisons are kept", err, f.kept.Len())
	}
}

// Removing or erasing data revokes their index.
func TestFinderForgetsRevokedIndexes(t *testing.T) {
	old, next := orchards(t)
	x, err := indexed.IndexOf(t.Context(), old)
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	var f Finder
	find(t, &f, old, next, Options{})
	revoked := [2]version{versionOf(t, old), versionOf(t, next)}
	x.Revoke()
	find(t, &f, nil, next, Options{})
	if _, kept := f.kept.Get(revoked); kept {
		t.Error("the comparison outlives its index")
	}
}

func TestFinderHoldsNoIndexOpen(t *testing.T) {
	old, next := orchards(t)
	users := func(layer *registry.Layer) (count int) {
		x := versionOf(t, layer).index
		for ; x.Shared(); count++ {
			x.Close()
		}
		for range count {
			x.Retain()
		}
		return count
	}
	before := users(old) + users(next)
	var f Finder
	find(t, &f, old, next, Options{})
	if after := users(old) + users(next); after != before || f.kept.Len() != 1 {
		t.Errorf("the indexes had %d more users, and now have %d", before, after)
	}
}
