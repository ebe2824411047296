package nodearchive

import (
	"bytes"
	"slices"
	"testing"
)

func TestEnvironmentAllowsCommentsAndQuotes(t *testing.T) {
	got, err := ParseEnvironment([]byte("# A=1\n\nB=\"x y\"\r\n C = Host=db;Port=1\n"))
	if want := []string{"B=x y", "C=Host=db;Port=1"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestExtraFileCannotLeaveItsFolder(t *testing.T) {
	for _, name := range []string{"files/../tls/ca.pem", "files//a", "/files/a", "files", "filesystem/a", `files/..\a`} {
		if _, err := Decode(bytes.NewReader(packed(t, map[string][]byte{name: []byte("a")}))); err == nil {
			t.Errorf("%q is accepted", name)
		}
	}
}
