package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
	"github.com/honua-io/honua-gitops/test/lib/pages"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// Package web generates the rest of the page. These metrics have samples only on a leader with a certificate.
func TestReferenceOfOtherMetrics(t *testing.T) {
	settings, process, _ := oneNode(t)
	settings.API.TLS = newCertificate(t)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	node := &supervisor{config: settings, process: process}
	ended := startSupervisor(ctx, t, node)

	var rows [][]string
	for _, name := range ownMetrics(t) {
		sampled := regexp.MustCompile(`# HELP ` + name + ` (.+)\n# TYPE \w+ (\w+)\n(.+)`)
		var match []string
		wait.Until(t, "a sample of "+name, func() bool {
			scrape := httptest.NewRecorder()
			node.current.Load().metrics.Handler().ServeHTTP(scrape, httptest.NewRequest(http.MethodGet, "/metrics", nil))
			match = sampled.FindStringSubmatch(scrape.Body.String())
			return match != nil
		})
		labels := captures(`(\w+)="`, match[3])
		rows = append(rows, []string{pages.Codes(name), match[2], pages.Codes(labels...), pages.Prose(match[1])})
	}
	stop()
	if err := wait.Receive(t, ended); err != nil {
		t.Errorf("the node stopped with %v", err)
	}
	table := pages.Table([]string{"metric", "type", "labels", "meaning"}, rows)
	pages.CheckGenerated(t, "docs/reference/metrics.md", "other metrics", table)
}

// ownMetrics returns the sorted names of the metrics that the source of this package declares.
func ownMetrics(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file, "_test.go") {
			names = append(names, captures(`"(honua_\w+)"`, string(source))...)
		}
	}
	slices.Sort(names)
	return names
}

// captures returns the first group of each match.
func captures(pattern, text string) (groups []string) {
	for _, match := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		groups = append(groups, match[1])
	}
	return groups
}

func newCertificate(t *testing.T) config.TLS {
	t.Helper()
	root, err := tlsfiles.NewAuthority("test", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	authority, err := tlsfiles.OpenAuthority(root, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := authority.IssueServer("honua", []string{"127.0.0.1"}, 30*time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	files := config.TLS{CertFile: filepath.Join(dir, "node.pem"), KeyFile: filepath.Join(dir, "node.key")}
	if err := pair.Write(files.CertFile, files.KeyFile); err != nil {
		t.Fatal(err)
	}
	return files
}
