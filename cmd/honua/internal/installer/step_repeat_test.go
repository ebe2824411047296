//go:build linux

package installer

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func (h *fakeHost) setEnvironment(content string) {
	h.archive.Files[nodearchive.Environment] = []byte(content)
}

func TestRevertAfterALaterStepKeepsTheFirst(t *testing.T) {
	h := newRunningHost(t)
	h.setEnvironment("A=1")
	maps.Copy(h.archive.Files, map[string][]byte{"files/a": []byte("a"), "files/b": []byte("b"), "files/empty": {}})
	h.upload(checkingBinary + "# second")
	h.succeeds(Request{Operation: Apply, Restart: true, Binary: true})
	first := h.archive.Files
	want := h.files()

	for _, test := range []struct {
		name   string
		change func()
		// fails means that the step undoes itself, which leaves nothing to revert.
		binary, fails bool
	}{
		{name: "a failed start", fails: true, change: func() { h.setEnvironment("A=crash") }},
		{name: "a repetition", change: func() {}},
		{name: "a third binary", binary: true, change: func() { h.upload(checkingBinary + "# third") }},
		{name: "other files", change: func() {
			h.setEnvironment("A=2")
			h.archive.Files["files/empty"] = []byte("filled")
			h.archive.Files["files/new"] = []byte("new")
			delete(h.archive.Files, "files/a")
			delete(h.archive.Files, "files/b")
		}},
	} {
		h.archive.Files = maps.Clone(first)
		test.change()
		step := h.perform(Request{Operation: Apply, Restart: true, Binary: test.binary})
		revert := h.perform(Request{Operation: Revert})
		if (step.Error != "") != test.fails || (revert.Error != "") != test.fails {
			t.Errorf("%s: the step returns %q, and the revert %q", test.name, step.Error, revert.Error)
		}
		if !h.running || !maps.Equal(h.files(), want) {
			t.Fatalf("%s: running: %t; the files are\n%q, want\n%q", test.name, h.running, h.files(), want)
		}
	}
}

func TestStepIgnoresWhatAnInterruptedOneHasLeft(t *testing.T) {
	h := newRunningHost(t)
	for _, path := range []string{
		h.layout.Etc(stagingFolder + "/files/db.pem"),
		h.layout.Etc(nodearchive.Environment) + nextSuffix,
		h.layout.Root + previousBinary + nextSuffix,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte("left"), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	h.setEnvironment("DB_CA=" + h.layout.Etc("files/db.pem"))
	if h.perform(Request{Operation: Check, Restart: true}).Error == "" {
		t.Error("the check finds a file that only the interrupted step had")
	}

	h.setEnvironment("A=1")
	h.upload(checkingBinary + "# next")
	h.succeeds(Request{Operation: Apply, Binary: true, Restart: true})
	for name, want := range map[string]string{
		"etc/honua/honua.env": "A=1", LocalBinary: checkingBinary + "# next", previousBinary: checkingBinary,
	} {
		if got := h.read(name); got != want {
			t.Errorf("%s has %q, want %q", name, got, want)
		}
	}
}

func TestFailedStartLeavesAStoppedNodeStopped(t *testing.T) {
	h := newRunningHost(t)
	h.running = false
	before := h.files()
	h.setEnvironment("A=crash")
	if got := h.perform(Request{Operation: Apply}).Error; got == "" || h.running || !maps.Equal(h.files(), before) {
		t.Errorf("the error is %q; running: %t; the files are %q", got, h.running, h.files())
	}
}

func TestFailedRestoreOfOneFileLeavesOutNoOther(t *testing.T) {
	names := []string{"files/a", "files/b", "files/c"}
	h := newRunningHost(t)
	for _, content := range []string{"old", "new"} {
		for _, name := range names {
			h.archive.Files[name] = []byte(content)
		}
		h.succeeds(Request{Operation: Apply, Restart: true})
	}
	if err := os.Mkdir(h.layout.Etc("files/b")+nextSuffix, 0o700); err != nil { // no file can be renamed onto it
		t.Fatal(err)
	}
	starts := h.starts
	failure := h.perform(Request{Operation: Revert}).Error
	got := h.read("etc/honua/files/a") + h.read("etc/honua/files/c")
	if failure == "" || got != "oldold" || h.starts != starts+1 {
		t.Errorf("the other files have %q after %d starts; the error is %q", got, h.starts-starts, failure)
	}
}

// After an interrupted update, the process has loaded other settings than the file has.
func TestPortsOfTheInstalledAndTheLoadedSettingsAreTheNodesOwn(t *testing.T) {
	h := newRunningHost(t)
	usePort := func(port int) { h.setSettings(fmt.Sprintf(`, "Api": {"MetricsAddress": "127.0.0.1:%d"}`, port)) }
	loaded := busyPort(t)
	installed := busyPort(t)
	for path, port := range map[string]int{h.layout.Root + LoadedPrefix + "1": loaded, h.layout.Settings(): installed} {
		usePort(port)
		if err := os.WriteFile(path, must(h.archive.Settings(h.layout)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		port          int
		running, want bool
	}{
		{loaded, true, true}, {installed, true, true}, {busyPort(t), true, false},
		{loaded, false, false}, {installed, false, false},
	} {
		h.running = test.running
		usePort(test.port)
		if got := h.perform(Request{Operation: Check, Restart: true}).Error; (got == "") != test.want {
			t.Errorf("%+v, where %d is loaded and %d installed: %q", test, loaded, installed, got)
		}
	}
}
