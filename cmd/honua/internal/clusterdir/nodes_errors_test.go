package clusterdir

import (
	"fmt"
	"strings"
	"testing"
)

func TestMistakesInTheListOfNodesAreNamedInItsOwnTerms(t *testing.T) {
	for content, want := range map[string]string{
		`[{"name": "a", "host": "10.0.0.1", "port": "5000"}]`:                     "port must be an integer without quotes",
		"[{\"name\": \"a\", \"host\": \"10.0.0.1\",\n\"bootstrapExpect\": null}]": "line 2: null is no value",
		`{"name": "a"}`:  "it must be a list of nodes",
		`[{"name" "a"}]`: "not JSON: line 1",
	} {
		if _, err := parseNodes([]byte(content)); !strings.HasPrefix(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", content, err, want)
		}
	}
}
