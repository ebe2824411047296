//go:build linux

package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/tlsfiles"
)

// checkingBinary stands in for honua config check. It refuses settings and variables that name a missing .pem file. With
// --git, it also refuses those with the word misspelt.
const checkingBinary = `#!/bin/sh
for settings; do :; done
for file in $({ cat "$settings"; env; } | grep -o '/[^"=]*\.pem'); do
  [ -e "$file" ] || { echo "{\"problems\": [{\"message\": \"$file is missing\"}]}"; exit 1; }
done
if [ "$3" = --git ] && { cat "$settings"; env; } | grep -q misspelt; then echo "no such repository" >&2; exit 1; fi
echo '{"valid": true, "warnings": [{"message": "use a larger disk"}]}'
`

// fakeHost is a root directory with a fake systemd, whose node does not start with the word crash in honua.env or in its
// binary.
type fakeHost struct {
	t       *testing.T
	layout  nodearchive.Layout
	archive *nodearchive.Archive
	running bool
	// starts counts the attempts to start a process.
	starts     int
	properties map[string]string
}

func (h *fakeHost) control(_ context.Context, verb string) error {
	switch {
	case verb == "stop":
		h.running = false
	case verb == "restart" || (verb == "start" && !h.running):
		h.starts++
		h.running = !strings.Contains(h.read("etc/honua/honua.env")+h.read(LocalBinary), "crash")
		if !h.running {
			return errors.New("the job has failed")
		}
	}
	return nil
}

func (h *fakeHost) property(_ context.Context, name string) (string, error) {
	if name == "MainPID" && !h.running {
		return "0", nil
	}
	return h.properties[name], nil
}

func (h *fakeHost) log(context.Context) (string, error) { return fmt.Sprint("start ", h.starts), nil }

func (h *fakeHost) read(name string) string {
	content, _ := os.ReadFile(filepath.Join(h.layout.Root, name))
	return string(content)
}

func (h *fakeHost) upload(content string) {
	path := h.layout.Root + UploadedBinary
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), 0o700)); err != nil {
		h.t.Fatal(err)
	}
}

// files returns the content of everything that the node reads at its start.
func (h *fakeHost) files() map[string]string {
	files := map[string]string{LocalBinary: h.read(LocalBinary)}
	err := fs.WalkDir(os.DirFS(h.layout.Root), "etc", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[name] = h.read(name)
		}
		return err
	})
	if err != nil {
		h.t.Fatal(err)
	}
	return files
}

func (h *fakeHost) setSettings(more string) {
	h.archive.Files[nodearchive.SharedSettings] = []byte(`{"GitOps": {"RepositoryUrl": "file:///maps", "Watcher": {"Environment": "a"}}` + more + `}`)
}

func (h *fakeHost) perform(request Request) Response {
	in := must(newInstaller(h.archive, Options{Root: h.layout.Root, Progress: io.Discard}))
	in.service = h
	return in.perform(h.t.Context(), request)
}

func (h *fakeHost) succeeds(request Request) Response {
	h.t.Helper()
	response := h.perform(request)
	if response.Error != "" {
		h.t.Fatal(response.Error)
	}
	return response
}

func busyPort(t *testing.T) int {
	t.Helper()
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().(*net.TCPAddr).Port
}

// newRunningHost installs a node on a loopback address of its own, so that its standard ports are free.
func newRunningHost(t *testing.T) *fakeHost {
	t.Helper()
	ca := must(tlsfiles.NewAuthority("test", time.Now(), 900*day))
	host := fmt.Sprintf("127.77.%d.%d", os.Getpid()>>8&255, os.Getpid()&255|1)
	node := must(must(tlsfiles.OpenAuthority(ca, time.Now())).IssueServer("honua", []string{host}, 365*day))
	h := &fakeHost{t: t, layout: nodearchive.Layout{Root: t.TempDir()}, properties: map[string]string{"InvocationID": "1"}}
	h.archive = &nodearchive.Archive{
		Node: nodearchive.Node{Name: "node1", Host: host, Port: 27700, BootstrapExpect: 1}, Join: []string{host + ":27702"},
		Files: map[string][]byte{
			nodearchive.CA: ca.Cert, nodearchive.Certificate: node.Cert, nodearchive.Key: node.Key, nodearchive.GossipKey: []byte("key"),
		},
	}
	h.setSettings("")
	h.upload(checkingBinary)
	h.succeeds(Request{Operation: Apply, Binary: true})
	return h
}

func TestRefusedChangeReplacesNothing(t *testing.T) {
	for want, arrange := range map[string]func(*fakeHost){
		"honua/tls/public.pem is missing": func(h *fakeHost) {
			h.setSettings(fmt.Sprintf(`, "Api": {"Tls": {"CertFile": %q, "KeyFile": "/key"}}`, h.layout.Etc("tls/public.pem")))
		},
		"honua/files/db.pem is missing": func(h *fakeHost) {
			h.archive.Files[nodearchive.Environment] = []byte("DB_CA=" + h.layout.Etc("files/db.pem"))
		},
		"could not read the repository afterwards": func(h *fakeHost) { h.setSettings(`, "GitOps:Watcher:Branch": "misspelt"`) },
		"could not read the repository":            func(h *fakeHost) { h.setSettings(`, "GitOps:Credentials:Password": "misspelt"`) },
		"no such repository":                       func(h *fakeHost) { h.archive.Files[nodearchive.Environment] = []byte("GIT_PASSWORD=misspelt") },
		"address already in use": func(h *fakeHost) {
			h.setSettings(fmt.Sprintf(`, "Api": {"MetricsAddress": "127.0.0.1:%d"}`, busyPort(h.t)))
		},
		"cannot write to Backup.Directory": func(h *fakeHost) { h.setSettings(`, "Backup": {"Directory": "/dev/null"}`) },
		"add ReadWritePaths=": func(h *fakeHost) {
			h.properties["ProtectSystem"] = "strict"
			h.properties["ReadWritePaths"] = h.layout.Var("")
			h.setSettings(fmt.Sprintf(`, "Backup": {"Directory": %q}`, h.layout.Var("")+"-backups"))
		},
	} {
		t.Run("", func(t *testing.T) { // the name would be part of the paths
			h := newRunningHost(t)
			before := h.files()
			arrange(h)
			for _, operation := range []Operation{Check, Apply} {
				if got := h.perform(Request{Operation: operation, Restart: true}).Error; !strings.Contains(got, want) {
					t.Errorf("%s: got %q, want %q", operation, got, want)
				}
			}
			if !maps.Equal(h.files(), before) || h.starts != 1 {
				t.Errorf("the files have changed, or the node was started %d times", h.starts)
			}
		})
	}
}

func TestUpdateByHandHasTheSameGuards(t *testing.T) {
	h := newRunningHost(t)
	before := h.files()
	h.setSettings(`, "Api": {"Tls": {"CertFile": "/missing.pem", "KeyFile": "/key"}}`)
	_, err := Install(t.Context(), h.archive, Options{Root: h.layout.Root, Progress: io.Discard})
	if err == nil || !strings.Contains(err.Error(), "/missing.pem is missing") || !maps.Equal(h.files(), before) {
		t.Errorf("got %v; the files are %q", err, h.files())
	}
}

func TestCheckSeesNewFilesBesideTheHostsOwn(t *testing.T) {
	h := newRunningHost(t)
	if err := os.WriteFile(h.layout.Etc("tls/own.pem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	before := h.files()
	h.archive.Files["files/db/ca.pem"] = []byte("new")
	h.archive.Files[nodearchive.Environment] = fmt.Appendf(nil, "A=%s\nB=%s", h.layout.Etc("files/db/ca.pem"), h.layout.Etc("tls/own.pem"))
	response := h.succeeds(Request{Operation: Check, Restart: true})
	if !slices.Equal(response.Warnings, []string{"use a larger disk"}) || !maps.Equal(h.files(), before) {
		t.Errorf("the warnings are %q, or the check has changed a file", response.Warnings)
	}
}

func TestNodeThatDoesNotStartGetsItsPreviousFiles(t *testing.T) {
	for name, crash := range map[string]func(*fakeHost){
		"a variable": func(h *fakeHost) { h.archive.Files[nodearchive.Environment] = []byte("A=crash") },
		"the binary": func(h *fakeHost) { h.upload(checkingBinary + "# crash") },
	} {
		t.Run(name, func(t *testing.T) {
			h := newRunningHost(t)
			before := h.files()
			h.upload(checkingBinary + "# next")
			h.setSettings(`, "Backup": {"Keep": 3}`)
			h.archive.Files["files/new"] = []byte("new")
			crash(h)
			got := h.perform(Request{Operation: Apply, Binary: true, Restart: true}).Error
			if !strings.Contains(got, "start 2") || !strings.Contains(got, "its previous files again") {
				t.Errorf("the error lacks the log of the failed start, or the outcome: %s", got)
			}
			if !h.running || !maps.Equal(h.files(), before) {
				t.Errorf("running: %v; the files are %q", h.running, h.files())
			}
		})
	}
}

func TestRevertUndoesTheLastChangeOnce(t *testing.T) {
	h := newRunningHost(t)
	before := h.files()
	h.upload(checkingBinary + "# next")
	h.archive.Files[nodearchive.Environment] = []byte("DB_PASSWORD=wrong")
	h.succeeds(Request{Operation: Apply, Binary: true, Restart: true})
	if h.read(previousBinary) != checkingBinary || h.read("etc/honua/honua.env") != "DB_PASSWORD=wrong" {
		t.Fatal("the change was not made")
	}
	if log := h.succeeds(Request{Operation: Revert}).Log; !strings.Contains(log, "start 2") || h.starts != 3 || !maps.Equal(h.files(), before) {
		t.Errorf("the log is %q after %d starts; the files are %q", log, h.starts, h.files())
	}
	if h.perform(Request{Operation: Revert}).Error == "" || h.starts != 3 {
		t.Error("a second revert restarts the node")
	}
}

func TestFailedWritePutsBackTheEarlierOnes(t *testing.T) {
	h := newRunningHost(t)
	if err := os.Mkdir(h.layout.Settings()+nextSuffix, 0o700); err != nil { // no file can be renamed onto it
		t.Fatal(err)
	}
	before := h.files()
	h.archive.Files[nodearchive.Environment] = []byte("A=1")
	h.setSettings(`, "Backup": {"Keep": 3}`)
	if h.perform(Request{Operation: Apply, Restart: true}).Error == "" || h.starts != 1 || !maps.Equal(h.files(), before) {
		t.Errorf("%d starts; the files are %q", h.starts, h.files())
	}
}

func TestExtraFilesFollowTheDirectory(t *testing.T) {
	h := newRunningHost(t)
	expect := func(want string) {
		t.Helper()
		h.succeeds(Request{Operation: Apply, Restart: true})
		if got := h.read("etc/honua/honua.env") + h.read("etc/honua/files/a") + h.read("etc/honua/files/b") + h.read("etc/honua/files/own"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	maps.Copy(h.archive.Files, map[string][]byte{nodearchive.Environment: []byte("A=1"), "files/a": []byte("a"), "files/b": []byte("b")})
	expect("A=1ab")
	if err := os.WriteFile(h.layout.Etc("files/own"), []byte("own"), 0o600); err != nil {
		t.Fatal(err)
	}
	delete(h.archive.Files, "files/a")
	expect("A=1bown")
	delete(h.archive.Files, "files/b")
	delete(h.archive.Files, nodearchive.Environment)
	expect("own")
}

func TestDeletedGitFileLeavesTheHostAndItsSettings(t *testing.T) {
	h := newRunningHost(t)
	h.archive.Files[nodearchive.GitPassword] = []byte("a secret")
	for _, installed := range []bool{true, false} {
		h.succeeds(Request{Operation: Apply, Restart: true})
		named := strings.Contains(h.read("etc/honua/appsettings.Production.json"), "git-password")
		if named != installed || exists(h.layout.Etc("git/git-password")) != installed {
			t.Errorf("the directory has the file: %t; the settings name it: %t", installed, named)
		}
		delete(h.archive.Files, nodearchive.GitPassword)
	}
}

// I34. The directory also has changes that need a restart.
func TestRolesAreInstalledAloneAndCanBeTakenBack(t *testing.T) {
	h := newRunningHost(t)
	h.archive.Files[nodearchive.Environment] = []byte("A=1")
	h.setSettings(`, "Backup": {"Keep": 3}, "Auth": {"AdminToken": "a-secret-of-twenty-letters"}, "auth:identities:eve": {"Roles": []}`)
	h.succeeds(Request{Operation: Apply, Reload: true, RolesOnly: true})
	settings := h.read("etc/honua/appsettings.Production.json")
	hasOthers := strings.Contains(settings, "Keep") || strings.Contains(settings, "AdminToken") || h.read("etc/honua/honua.env") != ""
	if !strings.Contains(settings, "eve") || hasOthers || h.starts != 1 {
		t.Errorf("after %d starts, the settings are %s", h.starts, settings)
	}
	h.setSettings("")
	h.succeeds(Request{Operation: Apply, Restart: true})
	if settings := h.read("etc/honua/appsettings.Production.json"); strings.Contains(settings, "identities") {
		t.Errorf("the role outlives the directory's: %s", settings)
	}
}

func TestServeRefusesWhatALaterReleaseAsks(t *testing.T) {
	err := Serve(t.Context(), bytes.NewBufferString(`{"operation": "check", "wipe": true}`), io.Discard)
	if err == nil || !strings.Contains(err.Error(), "wipe") {
		t.Errorf("got %v", err)
	}
}

func TestFailedWriteSaysThatTheNodeStaysStopped(t *testing.T) {
	h := newRunningHost(t)
	if err := os.Mkdir(h.layout.Settings()+nextSuffix, 0o700); err != nil { // no file can be renamed onto it
		t.Fatal(err)
	}
	h.setSettings(`, "Backup": {"Keep": 3}`)
	got := h.perform(Request{Operation: Apply, Restart: true, NewCluster: true}).Error
	if h.running || !strings.Contains(got, "the previous ones are in place") || !strings.Contains(got, "stays stopped") {
		t.Errorf("the node runs: %t; the error is %q", h.running, got)
	}
}

func TestFailedCommitSaysThatPreviousFilesAreNotBack(t *testing.T) {
	in := &installer{Root: t.TempDir(), newBinary: true}
	binary := in.Root + LocalBinary
	// The uploaded binary is missing, and a directory blocks the name through which the previous one is restored.
	for _, directory := range []string{filepath.Dir(in.Root + previousBinary), filepath.Join(binary+nextSuffix, "blocked")} {
		if err := os.MkdirAll(directory, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(binary, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := in.commit()
	if !errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), "not all previous files were put back") {
		t.Errorf("got %v, want both failures", err)
	}
}
