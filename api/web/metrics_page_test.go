package web

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// descText is the text form of a prometheus.Desc, which has no other way to read its parts.
var descText = regexp.MustCompile(`^Desc\{fqName: "(honua_\w+)", help: "([^"]*)`)

func TestEveryMetricHasHelpAndADocumentedPrefix(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations/monitoring.md")
	if err != nil {
		t.Fatal(err)
	}
	prefixes := regexp.MustCompile(`honua_\w+`).FindAllString(string(page), -1)
	_, metrics := observed(t)
	descriptions := make(chan *prometheus.Desc)
	go func() {
		metrics.registry.Describe(descriptions)
		close(descriptions)
	}()
	count := 0
	for d := range descriptions {
		parts := descText.FindStringSubmatch(d.String())
		if parts == nil {
			continue // the metrics of Go and of the process
		}
		count++
		documented := slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(parts[1], prefix) })
		if !documented || parts[2] == "" {
			t.Errorf("%s needs a help text, and a prefix that the monitoring guide lists", parts[1])
		}
	}
	if count < 40 {
		t.Errorf("only %d metrics", count)
	}
}
