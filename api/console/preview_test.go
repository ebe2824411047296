package console

import (
	"testing"
)

// A request that still has a preview must not use its data sources after they were closed.
func TestReleasedPreviewsShowNothing(t *testing.T) {
	b := newBuilder(t)
	built, _, err := b.Preview(t.Context(), "production-1")
	if err != nil {
		t.Fatal(err)
	}
	preview := &preview{catalog: built}
	_, release, ok := preview.Current("")
	if !ok {
		t.Fatal("a new preview shows nothing")
	}
	release()
	built.Release()
	if _, _, ok := preview.Current(""); ok {
		t.Error("a preview that was released is used")
	}
}
