package web

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// descText is the text form of a prometheus.Desc, which has no other way to read its parts.
var descText = regexp.MustCompile(`^Desc\{fqName: "(honua_\w+)", help: ("(?:[^"\\]|\\.)*"), unit: "[^"]*", constLabels: \{[^}]*\}, variableLabels: \{([^}]*)\}\}$`)

// The table of metrics in the manual has every metric that a node exports. UPDATE_GOLDEN=1 rewrites it.
func TestMetricsPage(t *testing.T) {
	_, metrics := observed(t)
	descriptions := make(chan *prometheus.Desc)
	go func() {
		metrics.registry.Describe(descriptions)
		close(descriptions)
	}()
	var rows []string
	for d := range descriptions {
		parts := descText.FindStringSubmatch(d.String())
		if parts == nil {
			continue // the metrics of Go and of the process
		}
		help, err := strconv.Unquote(parts[2])
		if err != nil {
			t.Fatal(d, err)
		}
		labels := "–"
		if parts[3] != "" {
			labels = "`" + strings.Join(strings.Split(parts[3], ","), "`, `") + "`"
		}
		rows = append(rows, fmt.Sprintf("| `%s` | %s | %s |\n", parts[1], labels, strings.NewReplacer("|", `\|`, "<", "&lt;").Replace(help)))
	}
	if len(rows) < 40 {
		t.Fatalf("only %d metrics", len(rows))
	}
	slices.SortFunc(rows, cmp.Compare)
	const page, begin, end = "../../docs/operations/monitoring.md", "<!-- metrics -->\n", "<!-- end of metrics -->"
	content, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, begins := strings.Cut(string(content), begin)
	table, after, ends := strings.Cut(rest, end)
	if !begins || !ends {
		t.Fatalf("%s has no table of metrics", page)
	}
	want := "\n| metric | labels | shows |\n|---|---|---|\n" + strings.Join(slices.Compact(rows), "") + "\n"
	switch {
	case os.Getenv("UPDATE_GOLDEN") != "":
		if err := os.WriteFile(page, []byte(before+begin+want+end+after), 0o644); err != nil {
			t.Fatal(err)
		}
	case table != want:
		t.Errorf("the table of metrics in %s is not what the code says (UPDATE_GOLDEN=1 rewrites it)", page)
	}
}
