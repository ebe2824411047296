//go:build unix

package shell

import (
	"os/exec"
	"testing"
)

func TestShellReadsQuotedArgumentsUnchanged(t *testing.T) {
	for _, argument := range []string{"", "a/b.csv", "a b", "it's", `"$HOME"`, "a$(echo b)c", "*", "~", "a\nb", `a\`, "Zürich"} {
		for _, quoted := range []string{Quote(argument), QuoteIfNeeded(argument)} {
			got, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '<%s>' first "+quoted).Output()
			if want := "<first><" + argument + ">"; err != nil || string(got) != want {
				t.Errorf("%s: got %q, want %q; %v", quoted, got, want, err)
			}
		}
	}
}

func TestPlainArgumentIsNotQuoted(t *testing.T) {
	const plain = "data/stops-2026.csv"
	if got := QuoteIfNeeded(plain); got != plain {
		t.Errorf("got %s, want %s", got, plain)
	}
}
