package nodearchive

import (
	"fmt"
	"strings"
	"testing"
)

func TestErrorNamesItsLineInTheSharedSettings(t *testing.T) {
	const shared = "{\"GitOps\": {\n\"Watcher\": {\n\"PollIntervalSeconds\": \"often\"}}}"
	archive := &Archive{Node: Node{Name: "node1", Host: "10.0.0.1", Port: defaultPort}, Files: map[string][]byte{SharedSettings: []byte(shared)}}
	_, err := archive.Settings(Layout{})
	if want := "settings.json:3:24: GitOps.Watcher.PollIntervalSeconds"; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}
