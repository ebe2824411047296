package web

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// metricSections has the headings of the reference, each with the prefixes of its metrics. The first match counts.
var metricSections = []struct {
	heading  string
	prefixes []string
}{
	{"Captured tables", []string{"honua_gitops_capture_"}},
	{"Deployments and health", []string{"honua_gitops_"}},
	{"Git and notifications", []string{"honua_git_", "honua_webhook_", "honua_notification"}},
	{"Requests", []string{"honua_ogc_", "honua_column_index_", "honua_api_"}},
	{"Raft and gossip", []string{"honua_raft_", "honua_gossip_"}},
	{"The node", []string{"honua_backup_", "honua_disk_", "honua_tls_", "honua_log_", "honua_build_"}},
}

// Package server adds a few metrics, and has a test for their part of the page.
func TestReferenceOfMetrics(t *testing.T) {
	families := sampledMetrics(t)
	var page strings.Builder
	for _, section := range metricSections {
		var rows [][]string
		for _, name := range slices.Sorted(maps.Keys(families)) {
			if slices.ContainsFunc(section.prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
				rows = append(rows, metricRow(t, families[name]))
				delete(families, name)
			}
		}
		page.WriteString("\n## " + section.heading + "\n\n")
		page.WriteString(pages.Table([]string{"metric", "type", "labels", "meaning"}, rows))
	}
	for name := range families {
		t.Errorf("%s has no prefix of metricSections", name)
	}
	pages.CheckGenerated(t, "docs/reference/metrics.md", "metrics", page.String())
}

func metricRow(t *testing.T, family *dto.MetricFamily) []string {
	t.Helper()
	if family.GetHelp() == "" {
		t.Errorf("%s has no help text", family.GetName())
	}
	var labels []string
	for _, label := range family.GetMetric()[0].GetLabel() {
		labels = append(labels, label.GetName())
	}
	kind := strings.ToLower(family.GetType().String())
	return []string{pages.Codes(family.GetName()), kind, pages.Codes(labels...), pages.Prose(family.GetHelp())}
}

// sampledMetrics returns every metric of this package by its name. Only a sample shows a metric's type, so the test fails
// if the fixtures give none for a declared metric.
func sampledMetrics(t *testing.T) map[string]*dto.MetricFamily {
	t.Helper()
	_, metrics := observed(t)
	metrics.ObserveDenial(true)
	metrics.ObserveWebhook("github", "stored")
	if err := metrics.Register(NewLogCollector(func() uint64 { return 0 })); err != nil {
		t.Fatal(err)
	}
	sampled := map[string]*dto.MetricFamily{}
	for _, registry := range []prometheus.Gatherer{metrics.registry, delivered(t, rolledBack(t)), notified(t), captured(t), awaitingTest(t)} {
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		for _, family := range families {
			if strings.HasPrefix(family.GetName(), "honua_") { // the others are those of Go and of the process
				sampled[family.GetName()] = family
			}
		}
	}
	for _, name := range declaredMetrics(metrics.registry) {
		if sampled[name] == nil {
			t.Errorf("%s has no sample: add one to the fixtures", name)
		}
	}
	return sampled
}

// descName finds the name in the text form of a prometheus.Desc, which has no other way to read it.
var descName = regexp.MustCompile(`fqName: "(honua_\w+)"`)

func declaredMetrics(registry *prometheus.Registry) (names []string) {
	descriptions := make(chan *prometheus.Desc)
	go func() {
		registry.Describe(descriptions)
		close(descriptions)
	}()
	for description := range descriptions {
		if match := descName.FindStringSubmatch(description.String()); match != nil {
			names = append(names, match[1])
		}
	}
	return names
}
