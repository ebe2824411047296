package admin

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
)

// Texts of a request may be exactly as long as the limits allow, and times must be in the future.
func TestChecksOfARequest(t *testing.T) {
	text := func(n int) string { return strings.Repeat("x", n) }
	now := time.UnixMilli(1_700_000_000_000)
	for name, test := range map[string]struct {
		good, bad func(*check)
	}{
		"name":              {func(c *check) { c.name("f", text(256)) }, func(c *check) { c.name("f", text(257)) }},
		"missing name":      {func(c *check) { c.optionalName("f", "") }, func(c *check) { c.name("f", "") }},
		"control character": {func(c *check) { c.name("f", "a b") }, func(c *check) { c.name("f", "a\nb") }},
		"text":              {func(c *check) { c.text("f", text(4096)) }, func(c *check) { c.text("f", text(4097)) }},
		"reason":            {func(c *check) { c.reason(text(4096)) }, func(c *check) { c.reason(text(4097)) }},
		"blank reason":      {func(c *check) { c.reason(".") }, func(c *check) { c.reason(" \t\n") }},
		"request id":        {func(c *check) { c.requestID(text(128)) }, func(c *check) { c.requestID(text(129)) }},
		"first character":   {func(c *check) { c.requestID("!") }, func(c *check) { c.requestID(" ") }},
		"last character":    {func(c *check) { c.requestID("~") }, func(c *check) { c.requestID("\x7f") }},
		"time": {
			func(c *check) { c.future("f", timestamppb.New(now.Add(time.Millisecond)), now) },
			func(c *check) { c.future("f", timestamppb.New(now), now) },
		},
		"environment or all": {func(c *check) { c.scope("", true) }, func(c *check) { c.scope("production", true) }},
		"which environment":  {func(c *check) { c.scope("production", false) }, func(c *check) { c.scope("", false) }},
		"address":            {func(c *check) { c.address("f", "[::1]:1") }, func(c *check) { c.address("f", ":1") }},
	} {
		var good, bad check
		test.good(&good)
		test.bad(&bad)
		if err := good.err(); err != nil {
			t.Errorf("%s: what is allowed is refused: %v", name, err)
		}
		if bad.err() == nil {
			t.Errorf("%s: what is not allowed is taken", name)
		}
	}
}

// A caller with credentials can only act under its own name, in any letter case. Without credentials, callers choose
// their name.
func TestNamesThatAnIdentityActsUnder(t *testing.T) {
	bob := Identity{Name: "Bob", Authentication: "token"}
	nobody := Identity{Authentication: authenticationNone}
	for _, test := range []struct {
		identity      Identity
		claimed, want string
	}{
		{bob, "", "Bob"}, {bob, "bob", "Bob"}, {bob, "BOB", "Bob"}, {bob, "eve", ""},
		{nobody, "", "anonymous"}, {nobody, "eve", "eve"},
	} {
		if got, err := test.identity.named(test.claimed); got != test.want || (err == nil) != (test.want != "") {
			t.Errorf("%q as %q acts as %q, %v", test.identity.Name, test.claimed, got, err)
		}
	}
}
