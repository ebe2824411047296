package task

import "testing"

func TestClosedGroupStartsNoTask(t *testing.T) {
	var g Group
	if !g.Go(func() {}) {
		t.Error("nothing starts")
	}
	g.Close()
	if g.Go(func() { t.Error("it runs after the end") }) {
		t.Error("it starts after the end")
	}
}
