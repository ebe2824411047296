//go:build system

package system

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the script
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

var (
	crsStep  = flag.Int("crs-step", 100, "TestEveryProjectedCRS takes every n-th CRS; 1 takes all")
	crsCodes = flag.String("crs-codes", "2048,2065,2263,3078,3375,5169,5513,5514,22287,26704,27572,29873,31300,32161,21420,2383,27200,22032,22610,26591,27038,28403,31276", "and these difficult ones")
)

//go:embed testdata/write_points.py
var writePoints string

// crsSample is a line of the output of write_points.py.
type crsSample struct {
	Code          int
	Datum, Method string // as in GDAL's WKT
	Points        []samplePoint
}

// samplePoint is the centre or a corner of an area of use.
type samplePoint struct {
	Centre bool
	Files  map[string][]string // by type of data source
	Table  string              // in the GeoPackage
	// Expected is where PROJ puts the point. There are several places if it has equally accurate transformations, and
	// none if it only has a ballpark one.
	Expected [][2]float64
	// Helmert says that the best transformation for the point that needs no grid is accurate to 50 m, and within 10 m
	// of the best one of all.
	Helmert bool
	// Unshifted is the point without a change of datum. SameDatum says that the datum is geocentric, and needs none.
	Unshifted [2]float64
	SameDatum bool
}

// GDAL writes a point at the centre and at the corners of the area of use of each projected CRS, as Shapefile and as
// GeoPackage. Each is served within ten metres of PROJ, or refused with the true cause.
func TestEveryProjectedCRS(t *testing.T) {
	t.Parallel()
	var total crsTally
	var running sync.WaitGroup
	parts := runtime.GOMAXPROCS(0)
	for part := range parts {
		running.Go(func() {
			t.Run(strconv.Itoa(part), func(t *testing.T) { checkCRSs(t, part, parts, &total) })
		})
	}
	wait.DoneWithin(t, 10*wait.Limit, running.Wait)
	known := total.known.Load()
	share := float64(total.centres.Load()) / float64(2*known)
	t.Logf("%d files of %d CRSs, of which %d are known; %.2f %% of their centres are served", total.files.Load(), total.all.Load(), known, 100*share)
	if known < 40 || (*crsStep == 1 && share < 0.97) || share < 0.9 {
		t.Error("too few centres are served")
	}
}

// crsTally counts CRSs and files. centres counts the served centres of known CRSs, once for each of the two formats.
type crsTally struct{ all, known, files, centres atomic.Int64 }

// checkCRSs checks one of several equal parts of the CRSs, deprecated ones included.
func checkCRSs(t *testing.T, part, parts int, total *crsTally) {
	t.Helper()
	dir := t.TempDir()
	script := exec.CommandContext(t.Context(), "/usr/bin/python3", "-c", writePoints, dir, strconv.Itoa(*crsStep), *crsCodes, strconv.Itoa(part), strconv.Itoa(parts))
	script.Stderr = os.Stderr
	out, err := script.Output()
	must(t, err)
	for line := range bytes.Lines(out) {
		var sample crsSample
		must(t, json.Unmarshal(line, &sample))
		var centres int64
		for _, point := range sample.Points {
			for sourceType := range point.Files {
				total.files.Add(1)
				if checkPoint(t, dir, sample, point, sourceType) && point.Centre {
					centres++
				}
			}
		}
		total.all.Add(1)
		if _, err := projection.RulesOf(model.NewestDialect).ByCode(sample.Code); err == nil {
			total.known.Add(1)
			total.centres.Add(centres)
			if centres < 2 {
				t.Logf("the centre of EPSG:%d is served in %d of 2 formats", sample.Code, centres)
			}
		}
	}
}

// checkPoint imports one file, and reports whether its point is served.
func checkPoint(t *testing.T, dir string, sample crsSample, point samplePoint, sourceType string) bool {
	t.Helper()
	name := fmt.Sprintf("EPSG:%d, %s %s", sample.Code, sourceType, point.Table)
	position, refusal := importPoint(t, dir, sourceType, point)
	if refusal != "" {
		blames := regexp.MustCompile(`not on the earth|swapped|wrong`).MatchString(refusal)
		if !isTrueCause(sample, point, refusal) || blames || !strings.Contains(refusal, "`ogr2ogr ") {
			t.Errorf("%s (%s, %s) is refused with another cause: %s", name, sample.Datum, sample.Method, refusal)
		}
		return false
	}
	expected := point.Expected
	if !point.Helmert && point.SameDatum {
		expected = append(expected, point.Unshifted)
	}
	nearest := math.Inf(1)
	for _, p := range expected {
		east := math.Remainder(position[0]-p[0], 360) * math.Cos(p[1]*math.Pi/180)
		nearest = min(nearest, 111_200*math.Hypot(east, position[1]-p[1]))
	}
	if nearest > 10 {
		t.Errorf("%s (%s, %s) is served at %v, %.0f m from %v", name, sample.Datum, sample.Method, position, nearest, expected)
	}
	return true
}

func isTrueCause(sample crsSample, point samplePoint, refusal string) bool {
	_, defined := projection.Definition(sample.Code)
	supported := regexp.MustCompile(`^(Transverse_Mercator(_South_Orientated)?|Lambert_Conformal_Conic_[12]SP|Albers_Conic_Equal_Area|` +
		`Lambert_Azimuthal_Equal_Area|(Oblique|Polar)_Stereographic|Mercator_[12]SP|Hotine_Oblique_Mercator.*|Krovak)$`).MatchString(sample.Method)
	switch {
	case strings.Contains(refusal, `no transformation of the datum "`):
		return !point.Helmert || !supported
	case strings.Contains(refusal, "the projection "):
		return !supported
	}
	return !defined && strings.Contains(refusal, "is not known here")
}

// importPoint returns the position that is served, or else why there is none.
func importPoint(t *testing.T, dir, sourceType string, point samplePoint) (position [2]float64, refusal string) {
	t.Helper()
	source := model.DataSource{Type: sourceType, Dialect: model.NewestDialect}
	layer := &model.Layer{GeometryType: "Point"}
	if sourceType == model.TypeGeoPackage {
		layer.Table = point.Table
	}
	for _, name := range point.Files[sourceType] {
		content, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		source.Files = append(source.Files, model.DataFile{Path: name, SHA256: fmt.Sprintf("%x", sha256.Sum256(content)), Size: int64(len(content))})
	}
	cache := dataset.NewCache(dataset.Config{Locate: func(f model.DataFile) string { return filepath.Join(dir, f.Path) }})
	defer cache.Close()
	x, err := cache.Open(t.Context(), dataset.SpecOf(source, layer))
	if err != nil {
		return position, err.Error()
	}
	defer x.Close()
	for _, finding := range x.Check(layer) {
		if !finding.Warning {
			return position, finding.Message
		}
	}
	var geometry struct{ Coordinates [2]float64 }
	must(t, json.Unmarshal(x.Geometry(0), &geometry))
	return geometry.Coordinates, ""
}
