package auth

import (
	"strings"
	"testing"
)

func TestWhoamiShowsUnmatchedGroupsAsText(t *testing.T) {
	var shown strings.Builder
	who := identityView{Name: "olga", UnmatchedGroups: []string{"/gis-approvers", "\x1b[2J"}}
	err := who.print(&shown)
	if err != nil || !strings.Contains(shown.String(), `"/gis-approvers"`) || strings.Contains(shown.String(), "\x1b") {
		t.Errorf("got %q, %v", &shown, err)
	}
}
