package server

import (
	"encoding/json"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// openServer opens a node that does not run.
func openServer(t *testing.T, settings *config.Config, process Process) *Server {
	t.Helper()
	srv, err := (&supervisor{config: settings, process: process}).open(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return srv
}

// I34. The reloaded file also has a workload whose keys are missing, which must not hold up the lockout.
func TestReloadReplacesTheRoles(t *testing.T) {
	settings, process, _ := oneNode(t)
	settings.Auth.Identities = map[string]config.Access{"eve": {Roles: []string{"admin"}}}
	process.reloaded = new(atomic.Pointer[fileSettings])
	process.reloadedAuth = new(atomic.Pointer[config.Auth])
	srv := openServer(t, settings, process)
	defer func() { _ = srv.abandon(t.Context()) }()
	roleOf := func(authentication, name string, groups ...string) admin.Role {
		identity, _ := srv.readers.Again(&pb.Caller{Identity: name, Authentication: authentication, Groups: groups})
		return identity.RoleIn(admin.AllEnvironments)
	}
	before := srv.ownSettings()["Auth.Identities"]
	if roleOf(auth.ByCertificate, "eve") != admin.Admin {
		t.Fatal("eve is no admin at first")
	}

	type object = map[string]any
	job := object{"Issuer": "https://ci.invalid", "Audience": "honua", "Claims": object{"repository": "a/b"}, "Roles": []string{"viewer"}}
	broken := object{"Issuer": "https://ci.invalid", "Audience": "honua", "Claims": object{"repository": "a/c"}, "Roles": []string{"viewer"}}
	broken["KeysFile"] = filepath.Join(t.TempDir(), "missing.json")
	content, err := json.Marshal(object{
		"GitOps":  object{"RepositoryUrl": "file:///repository", "StateDirectory": "/state", "Watcher": object{"Environment": "development"}},
		"Cluster": object{"DataDirectory": "/cluster", "BootstrapExpect": 1, "RaftAddress": "127.0.0.1:7701", "GossipAddress": "127.0.0.1:7702"},
		"Api":     object{"GrpcAddress": "127.0.0.1:7700", "HttpAddress": "127.0.0.1:5000"},
		"Auth":    object{"Identities": object{"eve": object{"Roles": []string{}}}, "Workloads": object{"job": job, "broken": broken}},
	})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "appsettings.json")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	levels, err := logging.NewLevels("Information", nil)
	if err != nil {
		t.Fatal(err)
	}
	logger := slog.New(slog.NewTextHandler(t.Output(), nil))
	(&reloading{file: file, levels: levels, logger: logger, auth: process.reloadedAuth, server: func() *Server { return srv }}).reload(t.Context())

	if role := roleOf(auth.ByCertificate, "eve"); role >= admin.Viewer {
		t.Errorf("eve is still %s", role)
	}
	if roleOf(auth.ByWorkload, "x", "job") != admin.Viewer || roleOf(auth.ByWorkload, "x", "broken") >= admin.Viewer {
		t.Error("the workloads do not have the roles of the file")
	}
	if srv.ownSettings()["Auth.Identities"] == before {
		t.Error("the node reports its old identities to the others")
	}
}

// I14. A file takes the place of the data directory, so the disk has free space, and no file can be created.
func TestNodeThatCannotCreateAFileHasNoRoom(t *testing.T) {
	settings, process, _ := oneNode(t)
	srv := openServer(t, settings, process)
	defer func() { _ = srv.abandon(t.Context()) }()
	if free, err := srv.freeBytesOf(t.Context(), "node1", stopcheck.Barrier); free == 0 || err != nil {
		t.Errorf("a working disk has %d bytes, %v", free, err)
	}
	settings.Cluster.DataDirectory = filepath.Join(settings.Cluster.DataDirectory, "raft.db")
	if free, err := srv.freeBytesOf(t.Context(), "node1", stopcheck.Barrier); free != 0 || err != nil {
		t.Errorf("it has %d bytes, %v", free, err)
	}
}
