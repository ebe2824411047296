package postgis

import (
	"crypto/sha256"
	"fmt"
	"testing"
)

// Clusters store these digests of view definitions. If the JSON encoder changed its escaping, every captured view would wrongly
// be reported as redefined (definition-changed).
func TestDigestOfADefinitionIsPinned(t *testing.T) {
	const encoded = `["view  SELECT \"ä\"\n WHERE a \u003c\u003e 1 AND b \u0026\u0026 c;\t",""]` + "\n"
	want := fmt.Sprintf("%x", sha256.Sum256([]byte(encoded)))
	if got := digestOf([]string{"view  SELECT \"ä\"\n WHERE a <> 1 AND b && c;\t", ""}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
