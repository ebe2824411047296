package server

import (
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The table of classes must agree with what a node really puts into the replicated state.
func TestExactlyTheSharedClassIsReplicated(t *testing.T) {
	const base = `{"GitOps": {"RepositoryUrl": "file:///maps", "Watcher": {"Environment": "production"},
		"Verification": {"Mode": "warn", "SshAllowedSignersFile": "/signers"}},
		"Notifications": {"production": {"Type": "webhook", "Url": "${URL}"}}}`
	replicated := func(environ ...string) *pb.SettingsValue {
		c, err := config.ParseShared("base", []byte(base), environ)
		if err != nil {
			return nil
		}
		value, _ := ClusterSettings(c, c.GitOps.RepositoryURL) // nil if the value is invalid
		return value
	}
	before := replicated()
	if before == nil {
		t.Fatal("the base is invalid")
	}
	samples := []string{"true", "false", "7", "90000000", "03:00:00", "other", "all", "required", "High", "skip", "${OTHER}"}
	placeholder := regexp.MustCompile(`<[^>]*>`)
	changed := map[config.Class]int{}
	for _, entry := range config.Reference() {
		variable := strings.ReplaceAll(placeholder.ReplaceAllString(entry.Key, "production"), ".", "__")
		valid := false
		differs := false
		for _, sample := range samples {
			if after := replicated(variable + "=" + sample); after != nil {
				valid = true
				differs = differs || !proto.Equal(before, after)
			}
		}
		class := config.ClassOf(entry.Key)
		if valid && differs != (class == config.ClassShared) {
			t.Errorf("%s has the class %s, but changes the replicated settings: %v", entry.Key, class, differs)
		}
		if valid {
			changed[class]++
		}
	}
	if changed[config.ClassShared] < 30 || changed[config.ClassRestart] < 30 {
		t.Errorf("too few keys took a sample: %v", changed)
	}
}

func TestReloadReportsOnlySharedSettingsThatAreInEffect(t *testing.T) {
	start := func(historyLimit string) *Server {
		c, err := config.ParseShared("file", []byte(`{"GitOps": {"RepositoryUrl": "file:///maps", "Watcher": {"Environment": "a"}}}`),
			[]string{"GitOps__HistoryLimit=" + historyLimit, "Cluster__DataDirectory=" + t.TempDir()})
		if err != nil {
			t.Fatal(err)
		}
		srv := &Server{config: c, process: Process{reloaded: new(atomic.Pointer[fileSettings])}}
		if err := srv.openRepository(t.Context()); err != nil {
			t.Fatal(err)
		}
		return srv
	}
	raise := &pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}}
	state := begunWith(t, start("300").foundingSettings, raise)
	for reloaded, want := range map[string]uint32{"300": 300, "400": 200} {
		srv := start("200")
		srv.noteReloadedSettings(start(reloaded).config, state)
		if got := srv.sharedSettings().value.GetHistoryLimit(); got != want {
			t.Errorf("after a reload with %s, the node reports %d, want %d", reloaded, got, want)
		}
	}
}
