package config

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// summaries has the sections whose keys are described elsewhere. The page has one row for each.
var summaries = map[string]string{
	"GitOps.DeploymentPolicy":                 "The [policy's fields](../guides/approvals-and-policies.md#the-policy), except `blackouts`.",
	"GitOps.DeploymentPolicies.<environment>": "Overrides `GitOps.DeploymentPolicy` for one environment.",
	"GitOps.Verifications.<environment>":      "Overrides `GitOps.Verification` for one environment.",
}

// summaryOf returns the summarised section that a key belongs to, if any.
func summaryOf(key string) (section, summary string) {
	for section, summary := range summaries {
		if strings.HasPrefix(key, section+".") {
			return section, summary
		}
	}
	return "", ""
}

// explainedDefault is the end of a description that explains the default.
var explainedDefault = regexp.MustCompile(`^(.*?) Default: (.*)\.$`)

// keyTable returns the tables of all keys, one for each section.
func keyTable() string {
	var b strings.Builder
	section := ""
	// The page says once, above the table, how secrets are expanded and when TLS is required.
	text := strings.NewReplacer("|", `\|`, "<", "&lt;", ">", "&gt;", "\n", " ",
		" Required if other machines reach the node, unless Cluster.Insecure is true.", "",
		" ${NAME} and ${file:PATH} are expanded at each use.", "", " ${NAME} and ${file:PATH} are expanded.", "")
	types := strings.NewReplacer("true or false", "boolean", "one of ", "", "reference to a secret", "secret reference")
	written := map[string]bool{}
	for _, e := range Reference() {
		if top, _, _ := strings.Cut(e.Key, "."); top != section {
			section = top
			fmt.Fprintf(&b, "\n### %s\n\n| key | class | type | default | meaning |\n|---|---|---|---|---|\n", section)
		}
		if section, summary := summaryOf(e.Key); section != "" {
			if !written[section] {
				fmt.Fprintf(&b, "| `%s.…` | %s | | | %s |\n", section, ClassOf(e.Key), summary)
			}
			written[section] = true
			continue
		}
		shown := e.Default
		meaning := e.Text
		if found := explainedDefault.FindStringSubmatch(meaning); found != nil && (shown == "" || shown == "[]") {
			meaning = found[1]
			shown = found[2]
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", e.Key, ClassOf(e.Key),
			text.Replace(types.Replace(e.Type)), cmp.Or(text.Replace(shown), "–"), text.Replace(meaning))
	}
	return b.String()
}

func TestReferenceOfSettings(t *testing.T) {
	pages.CheckGenerated(t, "docs/reference/configuration.md", "keys", keyTable())
}
