package fsm

import (
	"strings"
	"testing"
)

func TestTextsOfATokenArePrintable(t *testing.T) {
	for _, token := range []Token{{Identity: "a\x7f"}, {Reads: []string{"a", ""}}, {Reads: []string{"a\n"}}, {Reads: []string{strings.Repeat("a", 2*maxTokenName+1)}}} {
		if refusal := AsRefusal(token.check()); refusal == nil || !strings.HasPrefix(string(refusal.Reason), "bad_") {
			t.Errorf("%+v: %v", token, refusal)
		}
	}
}
