package planning

import (
	"crypto/sha256"
	"encoding/hex"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Clusters store digests, so the text that is hashed must stay as 0.4.0 wrote it.
func TestDigestHashesTheReleasedText(t *testing.T) {
	value := struct {
		Name, Empty string
		At          model.Position
		Tags        []string
		Limit       *int
		Options     map[string]string
		Timeout     time.Duration
	}{
		Name: "Zürich \"old\"\n\xff", At: model.Position{Line: 3}, Tags: []string{"a", ""}, Limit: new(0),
		Options: map[string]string{"b": "2", "a": "1"}, Timeout: time.Minute,
	}
	const text = `(Name("Zürich \"old\"\n\xff")Tags(("a")(""))Limit(("0"))Options("map[a:1 b:2]")Timeout("1m0s"))` +
		`("true")(("<invalid reflect.Value>"))`
	sum := sha256.Sum256([]byte(text))
	got := Digest(value, true, (*int)(nil))
	if want := hex.EncodeToString(sum[:16]); got != want {
		t.Errorf("the digest is %s, want %s", got, want)
	}
}
