package uuidv7

import (
	"regexp"
	"testing"
	"time"
)

func TestVersion7HasItsTime(t *testing.T) {
	epoch := time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.UTC)
	seen := map[string]bool{}
	for range 100 {
		id := New(epoch)
		at, ok := UnixMilli(id)
		if !ok || at != epoch.UnixMilli() || seen[id] {
			t.Fatalf("%s: %d, %v", id, at, ok)
		}
		seen[id] = true
	}
	// The example of RFC 9562, appendix A.6.
	if at, ok := UnixMilli("017F22E2-79B0-7CC3-98C4-DC0C0C07398F"); !ok || !time.UnixMilli(at).UTC().Equal(time.Date(2022, 2, 22, 19, 22, 22, 0, time.UTC)) {
		t.Errorf("%d, %v", at, ok)
	}
}

func FuzzUnixMilli(f *testing.F) {
	f.Add("017F22E2-79B0-7CC3-98C4-DC0C0C07398F")
	f.Add("r1")
	f.Add("zzzzzzzz-zzzz-7zzz-8zzz-zzzzzzzzzzzz")
	f.Fuzz(func(t *testing.T, id string) {
		if at, ok := UnixMilli(id); ok && (at < 0 || at >= 1<<48) {
			t.Errorf("%q was issued at %d", id, at)
		}
	})
}

func TestMisplacedHyphensHaveNoTime(t *testing.T) {
	const id = "017F22E2-79B0-7CC3-98C4-DC0C0C07398F"
	for _, dash := range []int{8, 13, 18, 23} {
		text := id[:dash] + "0" + id[dash+1:]
		if at, ok := UnixMilli(text); ok {
			t.Errorf("%s was issued at %d", text, at)
		}
	}
}

func TestOnlyVersion7HasATime(t *testing.T) {
	for _, id := range []string{"0192d4e0-0000-4000-8000-000000000000", "0192d4e0-0000-7000-c000-000000000000", "0192d4e0000070008000000000000000"} {
		if at, ok := UnixMilli(id); ok {
			t.Errorf("%s was issued at %v", id, at)
		}
	}
}

func TestGeneratedIDsHaveTheirVersionAndVariant(t *testing.T) {
	pattern := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	for range 100 {
		if id := New(time.Now()); !pattern.MatchString(id) {
			t.Fatalf("%s is not a UUID of version 7", id)
		}
	}
}
