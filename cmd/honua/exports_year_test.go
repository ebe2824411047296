//go:build !quicktest

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"
)

// hydrantExport is one export of a city's hydrants.
type hydrantExport struct {
	// name is the file name without its extension.
	name       string
	dateColumn string
	flowColumn string
	// writeDate formats a date as a JSON value.
	writeDate func(time.Time) string
	reversed  bool
}

const hydrantCount = 40

func installedAt(hydrant int) time.Time {
	return time.Date(1950+hydrant, 3, 1+hydrant%28, 0, 0, 0, 0, time.UTC)
}

// content returns the export as CSV or GeoJSON, depending on the file extension. The row number, from 1, is in the
// OBJECTID column, and is also the GeoJSON feature id.
func (e hydrantExport) content(extension string) string {
	var rows []string
	for row := 1; row <= hydrantCount; row++ {
		n := row
		if e.reversed {
			n = hydrantCount + 1 - row
		}
		date := e.writeDate(installedAt(n))
		lon := -71.1 + float64(n%7)/100
		lat := 42.3 + float64(n)/1000
		if extension == ".csv" {
			rows = append(rows, fmt.Sprintf("%d,H%d,%s,%d,%.4f,%.4f", row, 7*n, date, 500+n, lon, lat))
			continue
		}
		rows = append(rows, fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"OBJECTID":%[1]d,"hydrant_id":"H%d",%q:%s,%q:%d},`+
			`"geometry":{"type":"Point","coordinates":[%.4f,%.4f]}}`, row, 7*n, e.dateColumn, date, e.flowColumn, 500+n, lon, lat))
	}
	if extension == ".csv" {
		return fmt.Sprintf("OBJECTID,hydrant_id,%s,%s,lon,lat\n%s\n", e.dateColumn, e.flowColumn, strings.Join(rows, "\n"))
	}
	return `{"type":"FeatureCollection","features":[` + strings.Join(rows, ",\n") + "]}"
}

func runInShell(t *testing.T, script string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

var updateAdvice = regexp.MustCompile("`honua (layer add --update [^`]*)`")

// followAdvice runs `honua validate`, and then the command that the output suggests. It repeats both steps until there
// is no suggestion, and returns the number of suggested commands that it ran.
func followAdvice(t *testing.T) (commands int) {
	t.Helper()
	for ; commands < 3; commands++ {
		validated := honua(t, "validate", "-e", "production")
		advice := updateAdvice.FindStringSubmatch(validated.out + validated.err)
		if advice == nil {
			if validated.code != 0 {
				t.Fatalf("a dead end: %v", validated)
			}
			return commands
		}
		args := strings.Split(strings.TrimSpace(runInShell(t, `printf '%s\n' `+advice[1])), "\n")
		if updated := honua(t, args...); updated.code != 0 || strings.Contains(updated.out, "links to the features break") {
			t.Fatalf("%s: %v", advice[0], updated)
		}
	}
	t.Fatal("the advice does not end")
	return commands
}

func TestLayerSurvivesAYearOfExports(t *testing.T) {
	inLayout := func(layout string) func(time.Time) string {
		return func(at time.Time) string { return `"` + at.Format(layout) + `"` }
	}
	milliseconds := func(at time.Time) string { return fmt.Sprint(at.UnixMilli()) }
	seconds := func(at time.Time) string { return fmt.Sprint(at.Unix()) }
	months := []struct {
		change   func(*hydrantExport)
		commands int
	}{
		{func(e *hydrantExport) { e.reversed = true }, 0},
		{func(e *hydrantExport) { e.name = "hydrants 2027-02" }, 1},
		{func(e *hydrantExport) { e.flowColumn = "gallons" }, 1},
		{func(e *hydrantExport) { e.writeDate = milliseconds }, 1},
		{func(e *hydrantExport) { e.writeDate = inLayout(time.DateOnly) }, 0},
		{func(e *hydrantExport) { e.dateColumn = "built" }, 1},
		{func(e *hydrantExport) { e.writeDate = inLayout("02.01.2006") }, 0},
		{func(e *hydrantExport) {
			e.writeDate = milliseconds
			e.reversed = false
		}, 0},
		{func(e *hydrantExport) {
			e.name = "export"
			e.flowColumn = "GPM"
		}, 1},
		{func(e *hydrantExport) { e.dateColumn = "BUILT" }, 1},
		{func(e *hydrantExport) { e.writeDate = seconds }, 1},
	}
	for _, extension := range []string{".geojson", ".csv"} {
		t.Run(extension, func(t *testing.T) {
			t.Chdir(t.TempDir())
			const commit = "git add -A; git -c user.name=a -c user.email=a@example.org commit -q --allow-empty -m Export"
			export := hydrantExport{name: "hydrants_2027-01", dateColumn: "installed", flowColumn: "flow", writeDate: inLayout(time.DateOnly)}
			writeFiles(t, ".", map[string]string{export.name + extension: export.content(extension)})
			runInShell(t, "git init -q")
			honua(t, "init", ".")
			if added := honua(t, "layer", "add", export.name+extension, "--id", "hydrants"); !strings.Contains(added.out, `"OBJECTID" is not published`) {
				t.Fatalf("the row number is published: %v", added)
			}
			describeHydrants(t)
			runInShell(t, commit)
			for month, step := range months {
				if err := os.Remove(export.name + extension); err != nil {
					t.Fatal(err)
				}
				step.change(&export)
				writeFiles(t, ".", map[string]string{export.name + extension: export.content(extension)})
				if month%2 == 0 { // the export is committed before anybody notices
					runInShell(t, commit)
				}
				if commands := followAdvice(t); commands != step.commands {
					t.Errorf("month %d took %d commands, want %d", month+2, commands, step.commands)
				}
				expectHydrants(t, export)
				runInShell(t, commit)
			}
		})
	}
}

const hydrantsLayer = "environments/common/layers/hydrants.yaml"

// describeHydrants edits the layer as a publisher would: it adds descriptions, and settings that refer to columns.
func describeHydrants(t *testing.T) {
	t.Helper()
	layer := strings.NewReplacer(
		"{ name: installed, type: date }", "{ name: installed, type: date, description: First day in service }",
		"- { name: flow, type: integer }", "- name: flow # at 20 psi\n            type: integer\n            alias: Flow rate",
		"        properties:\n", "        time: { column: installed }\n        checks: [{ unique: [flow] }]\n"+
			"        translations:\n          es:\n            properties:\n              flow: { alias: Caudal }\n"+
			"              installed: { alias: Instalado }\n        properties:\n",
	).Replace(runInShell(t, "cat "+hydrantsLayer))
	writeFiles(t, ".", map[string]string{
		hydrantsLayer:                           layer,
		"environments/production/metadata.json": `{"catalog": {"language": "en"}, "include": ["layers/*.yaml"], "services": []}`,
	})
}

// expectHydrants checks that the layer's descriptions, aliases and settings survived, and refer to the column names of
// `export`. It also checks that readers get the right dates.
func expectHydrants(t *testing.T, export hydrantExport) {
	t.Helper()
	layer := runInShell(t, "cat "+hydrantsLayer)
	for _, want := range []string{
		`\{ name: DATE, type: date(, epoch: \w+)?, description: First day in service \}`, `DATE: \{ alias: Instalado \}`, `time: \{ column: DATE \}`,
		`name: FLOW # at 20 psi\n +type: integer\n +alias: Flow rate`, `FLOW: \{ alias: Caudal \}`, `unique: \[FLOW\]`, `idColumn: hydrant_id`,
	} {
		want = strings.NewReplacer("DATE", export.dateColumn, "FLOW", export.flowColumn).Replace(want)
		if !regexp.MustCompile(want).MatchString(layer) {
			t.Fatalf("want %s in:\n%s", want, layer)
		}
	}
	// Test the dates with a data check, because a data check sees the values exactly as readers get them.
	rule, _ := json.Marshal(fmt.Sprintf(`hydrant_id <> 'H7' OR "%s" = DATE('1951-03-02')`, export.dateColumn))
	writeFiles(t, ".", map[string]string{hydrantsLayer: strings.Replace(layer, "checks: [", "checks: [{ every: "+string(rule)+" }, ", 1)})
	if validated := honua(t, "validate", "-e", "production"); validated.code != 0 {
		t.Errorf("the dates are wrong: %v", validated)
	}
	writeFiles(t, ".", map[string]string{hydrantsLayer: layer})
}
