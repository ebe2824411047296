package node

import (
	"reflect"
	"testing"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I40: a node that replays its log must not forget what the later entries have fixed.
func TestSavedShapesWinUntilTheNodeHasCaughtUp(t *testing.T) {
	type shapes = map[string]registry.FixedShape
	keyed := func(column string) registry.FixedShape { return registry.FixedShape{Table: "t", Column: column} }
	twoTables := registry.FixedShape{Columns: map[string][]string{"a": {"name"}, "b": {"depth"}}}
	saved := layerShapes{
		labEnvironment: {"roads": keyed("saved"), "parks": keyed("saved")},
		"later":        {"roads": keyed("saved")},
	}
	recorded := []*pb.LayerRowsValue{
		{Layer: "roads", KeyTable: "t", Key: "recorded"},
		{Layer: "wells", FixedColumns: []*pb.TableColumnsValue{
			{Table: "a", Columns: []string{"name"}}, {Table: "b", Columns: []string{"depth"}},
		}},
		{Layer: "listed", Definition: "d1"},
	}
	for name, test := range map[string]struct {
		recorded []*pb.LayerRowsValue
		caughtUp bool
		want     shapes
	}{
		"replaying": {
			recorded, false, shapes{"roads": keyed("saved"), "parks": keyed("saved"), "wells": twoTables},
		},
		"replaying, before a record":  {nil, false, saved[labEnvironment]},
		"caught up":                   {recorded, true, shapes{"roads": keyed("recorded"), "wells": twoTables}},
		"caught up, without a record": {nil, true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t)
			l.lead(&pb.Payload{Command: &pb.Payload_ObserveRows{ObserveRows: &pb.ObserveRows{
				Environment: l.focus, Epoch: l.store.State().Meta().Epoch, Layers: test.recorded,
			}}})
			l.caughtUp.Store(test.caughtUp)
			n := l.open()
			if err := n.files.WriteRecord(n.layerShapesPath(), saved); err != nil {
				t.Fatal(err)
			}
			n.loadLayerShapes()
			n.followLayerShapes(t.Context(), l.store.State())
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}

			restarted := l.open()
			defer restarted.Close()
			got := restarted.savedShapes
			if !reflect.DeepEqual(got[l.focus], test.want) || !reflect.DeepEqual(got["later"], saved["later"]) {
				t.Errorf("got %+v, want %+v and the environment that the state lacks", got, test.want)
			}
		})
	}
}
