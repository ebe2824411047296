//go:build system

package datafiles

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// observations are what one build does. A key is like "fiji-gpkg: extent".
type observations map[string]string

// Every difference from the last release is listed in intended, and every entry there still describes one.
func TestDataFilesDifferFromTheLastReleaseOnlyAsIntended(t *testing.T) {
	clean, damaged := writeSamples(t)
	before, _ := observe(t, released.Binary(t, released.Newest), clean, damaged)
	after, polygons := observe(t, harness.Binary(t), clean, damaged)
	if invalid := invalidPolygons(t, polygons); len(invalid) > 0 {
		t.Errorf("GEOS finds these invalid: %q", invalid)
	}
	for key, value := range after {
		if strings.HasSuffix(key, ": accepted") && value != "yes" { // two refusals would be equal too
			t.Errorf("%s: %s", key, value)
		}
	}
	explained := maps.Clone(before)
	for _, d := range intended() {
		keys := regexp.MustCompile("^(?:" + d.keys + ")$")
		want := regexp.MustCompile(d.want)
		used := false
		for key := range allKeys(before, after) {
			if !keys.MatchString(key) {
				continue
			}
			if !want.MatchString(after[key]) {
				t.Errorf("%s: got %.300q, want %q", key, after[key], d.want)
			}
			used = used || before[key] != after[key]
			explained[key] = after[key]
		}
		if !used {
			t.Errorf("%s does not differ from the last release: remove its entry", d.keys)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(allKeys(before, after))) {
		if explained[key] != after[key] {
			t.Errorf("%s differs:\nlast release: %.400s\nthis build: %.400s", key, before[key], after[key])
		}
	}
}

func allKeys(a, b observations) observations {
	all := maps.Clone(a)
	maps.Copy(all, b)
	return all
}

func layerID(r region, extension string) string { return r.name + "-" + extension }

// writeSamples returns a folder with a file for each layer, and one with a file for each layer and damage.
func writeSamples(t *testing.T) (clean, damaged string) {
	t.Helper()
	clean = t.TempDir()
	damaged = t.TempDir()
	for _, r := range regions() {
		for _, extension := range extensions() {
			name := layerID(r, extension) + "." + extension
			r.write(t, filepath.Join(clean, name), r.features())
			for kind, damage := range damages(r, extension) {
				r.write(t, filepath.Join(damaged, kind+" "+name), damage(r.features()))
			}
		}
	}
	return clean, damaged
}

// observe publishes the samples with one build. It also returns every geometry that the build serves.
func observe(t *testing.T, program, clean, damaged string) (observations, map[string]json.RawMessage) {
	t.Helper()
	s := newSite(t, program)
	if err := os.CopyFS(s.Repo.Dir, os.DirFS(clean)); err != nil {
		t.Fatal(err)
	}
	seen := observations{}
	var layers []string
	for _, r := range regions() {
		for _, extension := range extensions() {
			id := layerID(r, extension)
			file := id + "." + extension
			if s.observeAdd(seen, id, file, r.sridFlag(extension)) {
				layers = append(layers, id)
			}
			for kind := range damages(r, extension) {
				seen[id+": signs of "+kind] = s.signs(file, filepath.Join(damaged, kind+" "+file), r.sridFlag(extension))
			}
		}
	}
	accepted := slices.DeleteFunc(edgeCases(t), func(e edgeCase) bool { return !s.addEdgeCase(seen, e) })
	s.publish()
	for _, e := range accepted {
		s.observeEdgeCase(seen, e)
	}
	polygons := map[string]json.RawMessage{}
	for _, id := range layers {
		s.observeLayer(seen, polygons, id)
	}
	s.Nodes[0].Stop()
	return seen, polygons
}

func (s *site) observeAdd(seen observations, id, file string, flags []string) (accepted bool) {
	s.t.Helper()
	out, err := s.run(append([]string{"layer", "add", file, "--id", id, "-o", "json"}, flags...)...)
	if err != nil {
		seen[id+": accepted"] = err.Error()
		return false
	}
	var added struct {
		Layers []struct {
			Extent   []float64
			Warnings []string
		}
	}
	if err := json.Unmarshal(out, &added); err != nil || len(added.Layers) != 1 {
		s.t.Fatalf("%s: %v", out, err)
	}
	seen[id+": accepted"] = "yes"
	seen[id+": printed extent"] = fmt.Sprint(added.Layers[0].Extent)
	for _, warning := range added.Layers[0].Warnings {
		topic := "other warnings"
		switch {
		case strings.Contains(warning, "UTC"):
			topic = "warning about UTC"
		case strings.Contains(warning, "weak choice"):
			topic = "warning about weak ids"
		case strings.Contains(warning, "datum"):
			topic = "warning about the datum"
		}
		seen[id+": "+topic] += warning + "\n"
	}
	return true
}

// signs returns the codes of the signs that `honua diff` raises, or its refusal.
func (s *site) signs(old, next string, flags []string) string {
	s.t.Helper()
	out, err := s.run(append([]string{"diff", old, next, "-o", "json"}, flags...)...)
	if err != nil {
		return err.Error()
	}
	var report struct {
		Files []struct {
			Data struct{ Signs []struct{ Code string } }
		}
	}
	if err := json.Unmarshal(out, &report); err != nil {
		s.t.Fatalf("%s: %v", out, err)
	}
	if len(report.Files) == 0 {
		return "not compared"
	}
	var codes []string
	for _, sign := range report.Files[0].Data.Signs {
		codes = append(codes, sign.Code)
	}
	return fmt.Sprint(codes)
}

func (s *site) observeLayer(seen observations, polygons map[string]json.RawMessage, id string) {
	s.t.Helper()
	var collection struct {
		CRS    []string
		Extent struct{ Spatial struct{ BBox [][]float64 } }
	}
	var tiles struct{ Bounds []float64 }
	harness.Eventually(s.t, harness.StartWithin, func() error { // a busy node responds before it has found the extent
		s.get(id, &collection)
		s.get(id+"/tiles/WebMercatorQuad?f=tilejson", &tiles)
		if collection.Extent.Spatial.BBox == nil || tiles.Bounds == nil {
			return fmt.Errorf("%s has no extent", id)
		}
		return nil
	})
	seen[id+": extent"] = fmt.Sprint(collection.Extent.Spatial.BBox[0])
	seen[id+": TileJSON bounds"] = fmt.Sprint(tiles.Bounds)
	var served page
	for _, crs := range collection.CRS {
		served = s.features(id, crs)
		var types []string
		for i, f := range served.Features {
			polygons[fmt.Sprint(id, " ", path.Base(crs), " ", i)] = f.Geometry
			var geometry struct{ Type string }
			_ = json.Unmarshal(f.Geometry, &geometry) // GEOS will refuse anything else
			types = append(types, geometry.Type)
		}
		text, _ := json.Marshal(served)
		slices.Sort(types)
		seen[id+": features in "+path.Base(crs)] = fmt.Sprintf("%s %s", slices.Compact(types), text)
	}
	var selected page
	starts := fmt.Sprint(served.Features[0].Properties["starts"])
	status := s.get(id+"/items?starts="+url.QueryEscape(starts), &selected)
	seen[id+": filter by a served time"] = fmt.Sprint(status, len(selected.Features))
}
