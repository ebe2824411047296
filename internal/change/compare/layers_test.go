package compare

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// served returns a layer that reads a file.
func served(t *testing.T, layer model.Layer, content string) *registry.Layer {
	t.Helper()
	folder := t.TempDir()
	quiet := slog.New(slog.DiscardHandler)
	if err := os.WriteFile(filepath.Join(folder, "trees.geojson"), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	files, err := indexed.New(indexed.Config{DataDirectory: folder, Logger: quiet})
	if err != nil {
		t.Fatal(err)
	}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: files}, Logger: quiet,
		LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
	})
	if err != nil {
		t.Fatal(err)
	}
	built, problems := r.Build(t.Context(), registry.BuildInput{Environment: "production", Model: store{}.model(layer, "")})
	if built == nil {
		t.Fatal(problems)
	}
	t.Cleanup(built.Release)
	found, _ := built.Layer("trees")
	return found
}

// What a layer hides is in no difference, neither now nor before.
func TestLayers(t *testing.T) {
	lime := `"kind":"lime"`
	before := collection(tree(1, 7, lime), tree(2, 8, lime), tree(3, 9, lime+`,"secret":"old"`), tree(4, 10, lime), tree(5, 50, lime), tree(6, 11, lime))
	after := collection(tree(7, 6, `"kind":"elm"`), tree(2, 8, lime), tree(3, 9, `"kind":"oak","secret":"new"`), tree(4, 12, lime), tree(5, 8.5, lime), tree(6, 60, lime))
	kind := []model.Property{{Name: "kind", Type: "string"}}
	here := &geo.BBox{MinX: 0, MinY: 40, MaxX: 20, MaxY: 50}
	for _, test := range []struct {
		name      string
		old, next model.Layer
		box       *geo.BBox
		want      []string // what changes, with the id
		secret    bool     // the new values of the column secret are public
	}{
		{"everywhere", model.Layer{}, model.Layer{}, nil, []string{"added 7", "changed 3", "moved 4", "moved 5", "moved 6", "removed 1"}, true},
		{"a box, into which and out of which features move", model.Layer{}, model.Layer{}, here,
			[]string{"added 7", "changed 3", "moved 4", "moved 5", "moved 6", "removed 1"}, true},
		{"a small box", model.Layer{}, model.Layer{}, &geo.BBox{MinX: 7.5, MinY: 40, MaxX: 9.5, MaxY: 50}, []string{"changed 3", "moved 5"}, true},
		{"a column that is hidden from now on", model.Layer{}, model.Layer{Properties: kind}, here,
			[]string{"added 7", "changed 3", "moved 4", "moved 5", "moved 6", "removed 1"}, false},
		{"a column that was hidden", model.Layer{Properties: kind}, model.Layer{}, here,
			[]string{"added 7", "changed 3", "moved 4", "moved 5", "moved 6", "removed 1"}, true},
		{"rows that are hidden from now on", model.Layer{}, model.Layer{Filter: "kind = 'oak'"}, here,
			[]string{"changed 3", "removed 1", "removed 2", "removed 4", "removed 6"}, true},
		{"rows that were hidden", model.Layer{Filter: "kind = 'oak'"}, model.Layer{}, here,
			[]string{"added 2", "added 3", "added 4", "added 5", "added 7"}, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			old := served(t, test.old, before)
			next := served(t, test.next, after)
			found, err := new(Finder).Find(t.Context(), old, next, Options{Box: test.box, Limit: InIndex})
			if err != nil {
				t.Fatal(err)
			}
			if asked, err := findQueried(t.Context(), old, next, Options{Box: test.box, Limit: InIndex}); err != nil || !cmp.Equal(asked.Numbers, found.Numbers) {
				t.Errorf("as from a database: %v, not %v: %v", asked.Numbers, found.Numbers, err)
			}
			var got []string
			for _, d := range found.Features {
				id := strings.TrimPrefix(string(d.Feature), `{"type":"Feature","id":`)
				got = append(got, d.Change+" "+id[:1])
				if hasBefore := d.Before != nil; hasBefore != (d.Change == Moved || d.Change == Changed) {
					t.Errorf("%s has %s before", got[len(got)-1], d.Before)
				}
				hidden := len(test.old.Properties)+len(test.next.Properties) > 0
				if (hidden && strings.Contains(string(d.Before), "secret")) || (!test.secret && strings.Contains(string(d.Feature), "secret")) {
					t.Errorf("a hidden column is in %s, %s", d.Feature, d.Before)
				}
			}
			slices.Sort(got)
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
		})
	}
}

func TestLayersOnOneSide(t *testing.T) {
	layer := served(t, model.Layer{}, collection(tree(1, 7, ""), tree(2, 8, "")))
	for change, sides := range map[string][2]*registry.Layer{Added: {nil, layer}, Removed: {layer, nil}} {
		found, err := new(Finder).Find(t.Context(), sides[0], sides[1], Options{Limit: InIndex})
		if err != nil || len(found.Features) != 2 || found.Features[0].Change != change || found.Numbers[change] != 2 {
			t.Errorf("%s: %v, %v", change, found, err)
		}
	}
}

// A column that each export rewrites does not hide the edits, and can be looked at by itself.
func TestFindSelectsDifferences(t *testing.T) {
	before := edit(wells(1, 20, 1), `"id":\d+,`, "")
	after := edit(before, `"zip":"0`, `"zip":"x`, `"depth":13`, `"depth":99`, `11\.55`, "11.551", `"ref"`, `"REF"`)
	old := served(t, model.Layer{}, before)
	next := served(t, model.Layer{}, after)
	for options, want := range map[Options]int{{}: 20, {Edited: true}: 2, {Edited: true, Column: "zip"}: 20, {Column: "depth"}: 1} {
		options.Limit = InIndex
		found, err := new(Finder).Find(t.Context(), old, next, options)
		if err != nil || found.Total() != want || len(found.Features) != want {
			t.Fatalf("%+v: %v, %v", options, found.Numbers, err)
		}
		if found.NameColumn != "REF" || !slices.Equal(found.Rewritten, []string{"zip"}) || !strings.Contains(string(found.Features[0].Before), `"REF":"W`) {
			t.Errorf("%+v: %q, %q, %s", options, found.NameColumn, found.Rewritten, found.Features[0].Before)
		}
	}
}

// Each side has its own limit, and a smaller box helps.
func TestLayersWithTooManyFeatures(t *testing.T) {
	few := served(t, model.Layer{}, collection(tree(1, 7, "")))
	many := served(t, model.Layer{}, collection(tree(1, 7, ""), tree(2, 8, "")))
	for _, sides := range [][2]*registry.Layer{{few, many}, {many, few}} {
		if _, err := new(Finder).Find(t.Context(), sides[0], sides[1], Options{Limit: 1}); !errors.Is(err, ErrMany) {
			t.Error(err)
		}
		if found, err := new(Finder).Find(t.Context(), sides[0], sides[1], Options{Box: &geo.BBox{MinX: 6, MaxX: 7.5, MaxY: 90}, Limit: 1}); err != nil || found.Total() > 0 {
			t.Errorf("%v, %v", found, err)
		}
	}
}

// If more features change than fit, the result still has the few removed ones, and some of the others from everywhere. The
// numbers are those of all.
func TestLayersWithManyDifferences(t *testing.T) {
	const all = 3 * maxDifferences
	var before, after []string
	for id := range all {
		place := float64(id) * 100 / all
		before = append(before, tree(id, place, `"age":1`))
		if id%(all/3) != 1 {
			after = append(after, tree(id, place, `"age":2`))
		}
	}
	one := served(t, model.Layer{}, collection(before...))
	next := served(t, model.Layer{}, collection(after...))
	found, err := new(Finder).Find(t.Context(), one, next, Options{Limit: InIndex})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(map[string]int{Removed: 3, Moved: 0, Changed: all - 3, Added: 0}, found.Numbers); diff != "" {
		t.Errorf("the numbers (-want +got)\n%s", diff)
	}
	removed := 0
	tenths := map[int]bool{}
	for _, d := range found.Features {
		if d.Change == Removed {
			removed++
		}
		place, _, _ := firstPosition(d.Feature[strings.Index(string(d.Feature), "geometry"):])
		tenths[int(place/10)] = true
	}
	if removed != 3 || len(tenths) != 10 || len(found.Features) > maxDifferences || len(found.Features) < maxDifferences/2 {
		t.Errorf("%d features, %d of them removed, from %d of 10 parts", len(found.Features), removed, len(tenths))
	}
	again, err := new(Finder).Find(t.Context(), one, next, Options{Limit: InIndex})
	if diff := cmp.Diff(found, again); err != nil || diff != "" {
		t.Errorf("another time: %v\n%s", err, diff)
	}
}

// Features without a place are left out by their rows, and not all but one.
func TestManyDifferencesWithoutPlaces(t *testing.T) {
	var rows []string
	for id := range maxDifferences + 1 {
		rows = append(rows, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":null,"properties":{}}`, id))
	}
	found, err := new(Finder).Find(t.Context(), nil, served(t, model.Layer{}, collection(rows...)), Options{Limit: InIndex})
	if err != nil || found.Numbers[Added] != maxDifferences+1 || len(found.Features) < maxDifferences/2 {
		t.Errorf("%d of %v, %v", len(found.Features), found.Numbers, err)
	}
}

func TestFindSelectsTheRowsOfASign(t *testing.T) {
	old := served(t, model.Layer{}, homes(20, nil))
	next := served(t, model.Layer{}, edit(homes(21, first(1, toOrigin)), `home 5"`, `CafÃ©"`))
	for code, want := range map[string]string{"outliers": "moved record 1", "garbled-text": "changed record 6", "duplicates": ""} {
		found, err := new(Finder).Find(t.Context(), old, next, Options{Limit: InIndex, Sign: code})
		var got []string
		for _, d := range found.Features {
			got = append(got, d.Change+" "+d.Row)
		}
		if err != nil || strings.Join(got, ", ") != want {
			t.Errorf("%s: got %q, want %q: %v", code, got, want, err)
		}
	}
}

func TestFindPutsFlaggedFeaturesBeforeTheLargestChanges(t *testing.T) {
	moves := map[int]float64{2: 0.0002, 3: 0.0004}
	old := served(t, model.Layer{}, homes(20, nil))
	next := served(t, model.Layer{}, edit(homes(20, func(n int, r *row) { r.y += moves[n] }), `home 5"`, `CafÃ©"`))
	found, err := new(Finder).Find(t.Context(), old, next, Options{Limit: InIndex})
	var got []string
	for _, d := range found.Features {
		got = append(got, string(rawjson.Member(rawjson.Member(d.Feature, "properties"), "name")))
	}
	if want := []string{`"CafÃ©"`, `"home 3"`, `"home 2"`}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %s, want %s: %v", got, want, err)
	}
}
