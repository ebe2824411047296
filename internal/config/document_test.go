package config

import (
	"cmp"
	goflag "flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// update rewrites the table in docs/reference/configuration.md.
var update = goflag.Bool("update", false, "rewrite the generated documentation")

const (
	documentPath = "../../docs/reference/configuration.md"
	beginOfKeys  = "<!-- keys -->\n"
	endOfKeys    = "<!-- end of keys -->"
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
		shown, meaning := e.Default, e.Text
		if found := explainedDefault.FindStringSubmatch(meaning); found != nil && (shown == "" || shown == "[]") {
			meaning, shown = found[1], found[2]
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", e.Key, ClassOf(e.Key),
			text.Replace(types.Replace(e.Type)), cmp.Or(text.Replace(shown), "–"), text.Replace(meaning))
	}
	return b.String() + "\n"
}

// TestDocument compares the table of keys in the page with the keys that the code reads.
func TestDocument(t *testing.T) {
	found, err := os.ReadFile(documentPath)
	if err != nil {
		t.Fatal(err)
	}
	head, rest, begins := strings.Cut(string(found), beginOfKeys)
	table, foot, ends := strings.Cut(rest, endOfKeys)
	if !begins || !ends {
		t.Fatalf("%s has no table of keys between %q and %q", documentPath, beginOfKeys, endOfKeys)
	}
	want := keyTable()
	if *update {
		if err := os.WriteFile(documentPath, []byte(head+beginOfKeys+want+endOfKeys+foot), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if table != want {
		t.Errorf("the table in %s is not what the code says; run: go test ./internal/config -run TestDocument -update", documentPath)
	}
}
