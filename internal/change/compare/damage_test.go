package compare

import (
	"flag"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/charmap"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
)

var seeds = flag.Uint64("seeds", 1, "how many inventories are generated for each format")

// change turns an inventory into its next export. sign is the one that it must raise, or "" if the plan must stay Low.
type change struct {
	sign  string
	apply func(r *rand.Rand, v inventory, geometryType string) inventory
}

func moveAll(to func(x, y float64) (float64, float64)) func(*rand.Rand, inventory, string) inventory {
	return func(_ *rand.Rand, v inventory, _ string) inventory {
		for _, a := range v {
			a.move(to)
		}
		return v
	}
}

func renameAll(to func(name string) string) func(*rand.Rand, inventory, string) inventory {
	return func(_ *rand.Rand, v inventory, _ string) inventory {
		for i := range v {
			v[i].name = to(v[i].name)
		}
		return v
	}
}

func replaceNonASCII(with rune) func(string) string {
	return func(name string) string {
		return strings.Map(func(r rune) rune {
			if r > 127 {
				return with
			}
			return r
		}, name)
	}
}

func shuffleRows(r *rand.Rand, v inventory, _ string) inventory {
	r.Shuffle(len(v), func(i, j int) { v[i], v[j] = v[j], v[i] })
	return v
}

func shuffleGeometries(r *rand.Rand, v inventory, _ string) inventory {
	r.Shuffle(len(v), func(i, j int) { v[i].positions, v[j].positions = v[j].positions, v[i].positions })
	return v
}

func editHonestly(r *rand.Rand, v inventory, geometryType string) inventory {
	for serial := range 5 {
		v[r.IntN(len(v))].height += 100
		v[r.IntN(len(v))].name = "« Café » ?"
		v[r.IntN(len(v))].move(func(x, y float64) (float64, float64) { return x + 0.002, y })
		at := r.IntN(len(v))
		v = slices.Delete(v, at, at+1)
		v = slices.Insert(v, r.IntN(len(v)), newAsset(r, geometryType, 1000+serial))
	}
	return v
}

func exportChanges() map[string]change {
	return map[string]change{
		"a tenth at 0,0": {"outliers", func(_ *rand.Rand, v inventory, _ string) inventory {
			for i := 0; i < len(v); i += 10 {
				first := v[i].positions[0]
				v[i].move(func(x, y float64) (float64, float64) { return x - first[0], y - first[1] })
			}
			return v
		}},
		"swapped axes": {"outliers", moveAll(func(x, y float64) (float64, float64) { return y, x })},
		"rounded": {"most-moved", func(_ *rand.Rand, v inventory, _ string) inventory {
			for _, a := range v { // as a whole, because rings that collapse are refused before any comparison
				first := a.positions[0]
				a.move(func(x, y float64) (float64, float64) {
					return x - math.Remainder(first[0], 0.01), y - math.Remainder(first[1], 0.01)
				})
			}
			return v
		}},
		"shifted":             {"most-moved", moveAll(func(x, y float64) (float64, float64) { return x + 0.0026, y + 0.0011 })},
		"shuffled geometries": {"most-moved", shuffleGeometries},
		"shuffled values": {"most-moved", func(r *rand.Rand, v inventory, _ string) inventory {
			return shuffleRows(r, shuffleGeometries(r, v, ""), "")
		}},
		"cut off":        {"count-dropped", func(_ *rand.Rand, v inventory, _ string) inventory { return v[:len(v)*6/10] }},
		"appended twice": {"duplicates", func(_ *rand.Rand, v inventory, _ string) inventory { return slices.Concat(v, v) }},
		"encoded twice": {"garbled-text", renameAll(func(name string) string {
			misread, _ := charmap.ISO8859_1.NewDecoder().String(name) // it has all bytes
			return misread
		})},
		"question marks": {"garbled-text", renameAll(replaceNonASCII('?'))},
		"filled down":    {"column-uniform", renameAll(func(string) string { return "Main Street" })},

		"honest edits":   {"", editHonestly},
		"another order":  {"", func(r *rand.Rand, v inventory, g string) inventory { return shuffleRows(r, editHonestly(r, v, g), "") }},
		"a new survey":   {"", moveAll(func(x, y float64) (float64, float64) { return x + 0.00003, y })},
		"a tenth closes": {"", func(_ *rand.Rand, v inventory, _ string) inventory { return v[len(v)/10:] }},
	}
}

func planOf(t *testing.T, c *Comparer, files store, r planning.Request) (plans.Plan, []model.Problem) {
	r.Compare = func(before, after *model.Model) []plans.LayerData {
		return c.Models(t.Context(), before, after, files.open)
	}
	return planning.Make(r)
}

func between(before, after *model.Model) planning.Request {
	return planning.Request{Environment: "production", Before: planning.Version{Model: before}, After: planning.Version{Model: after}}
}

func codesOf(plan plans.Plan) (codes []string) {
	for _, reason := range plan.Reasons {
		codes = append(codes, reason.Code)
	}
	return codes
}

// Every kind of damage is High for the right reason, and honest edits stay Low, whatever the format and the geometries.
func TestDamagedExports(t *testing.T) {
	for _, sourceType := range []string{model.TypeGeoJSON, model.TypeCSV, model.TypeShapefile, model.TypeGeoPackage} {
		for n, geometryType := range []string{"Point", "LineString", "Polygon"} {
			for _, withIDs := range []bool{false, true} {
				t.Run(fmt.Sprint(sourceType, "/", geometryType, "/", withIDs), func(t *testing.T) {
					for seed := range *seeds {
						checkDamage(t, exporter{sourceType, geometryType, withIDs}, rand.New(rand.NewPCG(seed, uint64(n))))
					}
				})
			}
		}
	}
}

func checkDamage(t *testing.T, e exporter, r *rand.Rand) {
	v := make(inventory, 50+r.IntN(50))
	for i := range v {
		v[i] = newAsset(r, e.geometryType, i+1)
	}
	files := store{}
	c := &Comparer{Indexes: dataset.NewCache(dataset.Config{})}
	defer c.Indexes.Close()
	before := e.model(t, files, v)
	changes := exportChanges()
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		want := changes[name].sign
		plan, problems := planOf(t, c, files, between(before, e.model(t, files, changes[name].apply(r, v.clone(), e.geometryType))))
		codes := codesOf(plan)
		if want == "duplicates" && e.withIDs {
			want = "new-defects duplicates"
		}
		if want == "outliers" { // features that move so far may move in their majority too
			codes = slices.DeleteFunc(codes, func(code string) bool { return code == "most-moved" })
		}
		if len(problems) > 0 || strings.Join(codes, " ") != want || (plan.Risk == model.RiskHigh) != (want != "") {
			t.Errorf("%s: the risk is %v because of %v, want %q; %v; %s", name, plan.Risk, plan.Reasons, want, problems, plan.Modified[0].Summary())
		}
	}
}
