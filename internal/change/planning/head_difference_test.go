package planning

import (
	"slices"
	"testing"
)

// I21: an approval counts for each later head that has the same digest.
func TestSecondHeadHasTheSameDigestOnlyIfItCorrectsAlike(t *testing.T) {
	served := withLayers(t, "a:1 b:1 feed:1 other:1")
	waiting := withLayers(t, "a:2 b:2 feed:2 other:1")
	compare := func(head string) HeadDifference {
		return CompareWithHead(served, waiting, withLayers(t, head), FeedRule{Feeds: []string{"feed"}})
	}
	first := compare("a:3 b:1 feed:2:Title2 other:1")
	if !slices.Equal(first.Layers, []string{"a", "b", "feed"}) || !slices.Equal(first.Reverted, []string{"b"}) {
		t.Errorf("the first head: %+v", first)
	}
	for head, want := range map[string]bool{
		"a:3 b:1 feed:2:Title2 other:1":       true,
		"a:3 b:1 feed:2:Title2 other:2":       true,
		"a:3 b:1 feed:3:Title2 other:1":       true,
		"a:4 b:1 feed:2:Title2 other:1":       false,
		"a:3 b:3 feed:2:Title2 other:1":       false,
		"a:3 b:2 feed:2:Title2 other:1":       false,
		"a:3:Other b:1 feed:2:Title2 other:1": false,
		"a:3 b:1 feed:2:Title3 other:1":       false,
	} {
		if same := compare(head).Digest == first.Digest; same != want {
			t.Errorf("%s: the digest is the same: %t", head, same)
		}
	}
}

func TestReturnOfAFeedToItsServedDataIsARevert(t *testing.T) {
	feeds := FeedRule{Feeds: []string{"feed"}, Reverts: true}
	for head, want := range map[string][]string{"feed:1": {"feed"}, "feed:3": nil} {
		if got := CompareWithHead(withLayers(t, "feed:1"), withLayers(t, "feed:2"), withLayers(t, head), feeds); !slices.Equal(got.Reverted, want) {
			t.Errorf("%s: %+v", head, got)
		}
	}
}
