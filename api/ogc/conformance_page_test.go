package ogc

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// standards has the title of each standard, by the part of a conformance class that names it.
func standards() map[string]string {
	return map[string]string{
		"ogcapi-features-1": "OGC API - Features - Part 1: Core (17-069r4)",
		"ogcapi-features-2": "OGC API - Features - Part 2: Coordinate Reference Systems by Reference (18-058r1)",
		"ogcapi-features-3": "OGC API - Features - Part 3: Filtering (19-079r2)",
		"cql2":              "Common Query Language CQL2 (21-065r2)",
		"ogcapi-features-5": "The same under the URIs of its draft (23-058r1)",
		"ogcapi-common-3":   "OGC API - Features - Part 5 / Common - Part 3: Schemas (23-058r2)",
		"ogcapi-features-8": "OGC API - Features - Part 8: Sorting (24-030, a draft)",
		"ogcapi-tiles-1":    "OGC API - Tiles - Part 1: Core (20-057)",
	}
}

var conformanceClass = regexp.MustCompile(`^http://www\.opengis\.net/spec/([^/]+)/1\.0/conf/([^/]+)$`)

// The table of conformance classes in the manual has what a node answers.
func TestReferenceOfConformanceClasses(t *testing.T) {
	t.Parallel()
	var order []string
	classes := map[string][]string{}
	for _, uri := range decode[conformance](t, pageBench(t).get("/ogc/conformance")).ConformsTo {
		parts := conformanceClass.FindStringSubmatch(uri)
		if parts == nil || standards()[parts[1]] == "" {
			t.Fatalf("%s is of no standard that this test knows", uri)
		}
		if classes[parts[1]] == nil {
			order = append(order, parts[1])
		}
		classes[parts[1]] = append(classes[parts[1]], "`"+parts[2]+"`")
	}
	want := "| standard | conformance classes |\n|---|---|\n"
	for _, name := range order {
		want += fmt.Sprintf("| %s | %s |\n", standards()[name], strings.Join(classes[name], ", "))
	}
	pages.CheckGenerated(t, "docs/reference/ogc.md", "conformance", want)
}
