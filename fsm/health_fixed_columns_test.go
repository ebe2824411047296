package fsm_test

import (
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I40. The step "a=id,name+b=id" reports that table a has the columns id and name, and table b has id.
// The step "-" reports that the layer was removed.
func TestFirstColumnsOfEachTableSurviveObservationsAndRestores(t *testing.T) {
	for steps, want := range map[string]string{
		"a=id+b=name":                     "a=id b=name",
		"a=id+a=id,email":                 "a=id",
		"a=id b=name":                     "a=id b=name",
		"a=id a=id,email+b=name":          "a=id b=name",
		"a=id b=name b=name,email a=mail": "a=id b=name",
		"a=id - - a=id,email":             "a=id",
		"a= a=email":                      "a=",
		"a=id save restore restore":       "a=id",
		"a=id save b=name restore":        "a=id b=name",
		// "rebuild" moves to another cluster, which has observed other columns than the backup.
		"a=id save rebuild restore":                    "a=id",
		"a=id save rebuild b=name restore":             "a=id b=name",
		"a=old+b=old+c=old save rebuild b=new restore": "a=old b=new c=old",
	} {
		l := newLab(t)
		var backup []byte
		for step := range strings.FieldsSeq(steps) {
			switch step {
			case "save":
				backup = l.save()
			case "rebuild":
				l = newLab(t)
			case "restore":
				l.ok(l.restore(l.bringBackup(backup, 1<<20), false))
			default:
				layer := &pb.LayerRowsValue{Layer: "wells"}
				for table := range strings.SplitSeq(step, "+") {
					if name, list, found := strings.Cut(table, "="); found {
						columns := strings.Fields(strings.ReplaceAll(list, ",", " "))
						layer.FixedColumns = append(layer.FixedColumns, &pb.TableColumnsValue{Table: name, Columns: columns})
					}
				}
				layers := []*pb.LayerRowsValue{layer}
				l.ok(l.lead(&pb.ObserveRows{Environment: "production", Epoch: l.state.Meta().Epoch, Layers: layers}))
			}
		}
		var tables []string
		for rows := range l.state.WatchedLayers("production") {
			for _, table := range rows.FixedColumns {
				tables = append(tables, table.Table+"="+strings.Join(table.Columns, ","))
			}
		}
		slices.Sort(tables)
		if got := strings.Join(tables, " "); got != want {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}
