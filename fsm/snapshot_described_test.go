package fsm

import "testing"

// The header of a snapshot is read alone, so each of its values has to be that of the state.
func TestHeaderDescribesTheState(t *testing.T) {
	good := SnapshotInfo{StateFormat: 2, ClusterID: "id", ClusterName: "name", Index: 3, Term: 4, Epoch: 5, Time: 6}
	of := func(metas int) *loader {
		l := &loader{to: &change{}, metas: metas}
		l.to.meta = Meta{Format: 2, ClusterID: "id", ClusterName: "name", Index: 3, Term: 4, Epoch: 5, Now: 6}
		return l
	}
	if !of(1).described(good) || of(2).described(good) {
		t.Error("the header of a state does not count, or that of two does")
	}
	for name, spoil := range map[string]func(*SnapshotInfo){
		"format": func(i *SnapshotInfo) { i.StateFormat++ }, "id": func(i *SnapshotInfo) { i.ClusterID = "x" },
		"name": func(i *SnapshotInfo) { i.ClusterName = "x" }, "index": func(i *SnapshotInfo) { i.Index++ }, "term": func(i *SnapshotInfo) { i.Term++ },
		"epoch": func(i *SnapshotInfo) { i.Epoch++ }, "time": func(i *SnapshotInfo) { i.Time++ },
	} {
		bad := good
		spoil(&bad)
		if of(1).described(bad) {
			t.Errorf("a header with another %s describes the state", name)
		}
	}
}
