package cluster

import (
	"testing"
)

func TestNothingStartsAfterTheEnd(t *testing.T) {
	var g taskGroup
	if !g.start(func() {}) {
		t.Error("nothing starts")
	}
	g.close()
	if g.start(func() { t.Error("it runs after the end") }) {
		t.Error("it starts after the end")
	}
}
