package test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// prometheusRule is an alerting rule, or a recording rule if Alert is empty.
type prometheusRule struct {
	Alert, Expr, For string
	Labels           struct{ Severity string }
	Annotations      struct{ Summary, Remedy string }
}

func TestReferenceOfAlerts(t *testing.T) {
	for part, file := range map[string]string{"alerts": "honua.rules.yml", "objectives": "honua-slo.rules.yml"} {
		var rules struct {
			Groups []struct{ Rules []prometheusRule }
		}
		if err := yaml.Unmarshal([]byte(source(t, "../deploy/prometheus/"+file)), &rules); err != nil {
			t.Fatal(err)
		}
		var page strings.Builder
		for _, group := range rules.Groups {
			for _, rule := range group.Rules {
				if rule.Alert != "" {
					page.WriteString(describeAlert(rule))
				}
			}
		}
		if strings.Contains(page.String(), "{{") {
			t.Errorf("a summary or a remedy in %s has a template other than a label", file)
		}
		pages.CheckGenerated(t, "docs/reference/alerts.md", part, page.String())
	}
}

func describeAlert(rule prometheusRule) string {
	delay := "at once"
	if rule.For != "" && rule.For != "0m" {
		delay = "after " + rule.For
	}
	var section strings.Builder
	fmt.Fprintf(&section, "\n### %s\n\n%s.\n\n", rule.Alert, annotation(rule.Annotations.Summary))
	fmt.Fprintf(&section, "- **Severity:** %s, %s\n", rule.Labels.Severity, delay)
	fmt.Fprintf(&section, "- **Remedy:** %s\n\n", annotation(rule.Annotations.Remedy))
	fmt.Fprintf(&section, "```text\n%s\n```\n", strings.TrimSpace(rule.Expr))
	return section.String()
}

var labelTemplate = regexp.MustCompile(`\{\{ \$labels\.(\w+) \}\}`)

// annotation replaces each label's template with its name in capitals.
func annotation(text string) string {
	return pages.Prose(labelTemplate.ReplaceAllStringFunc(text, func(template string) string {
		return strings.ToUpper(labelTemplate.FindStringSubmatch(template)[1])
	}))
}
