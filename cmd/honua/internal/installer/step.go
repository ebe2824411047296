package installer

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// StepCommand is the subcommand of `honua node` that calls Serve.
const StepCommand = "step"

// The state of `honua cluster apply` on a host, which is gone after a reboot.
const (
	RunDirectory = "/run/honua-apply"
	// LoadedPrefix, followed by the InvocationID of a process, is the path of the settings that the process has loaded.
	LoadedPrefix = RunDirectory + "/loaded-"
	// UndoFile has what the last Apply replaced, including secrets.
	UndoFile = RunDirectory + "/undo.json"
)

// StepTimeout limits an operation, and again the attempt to put back its files. It outlasts a restart under systemd.
const StepTimeout = 4 * time.Minute

// Operation is what a Request asks for.
type Operation string

// The operations.
const (
	// Check makes all checks of Apply, and replaces nothing.
	Check Operation = "check"
	// Apply makes the change, and leaves the node running. If an installed node does not start, it gets its previous
	// files again.
	Apply Operation = "apply"
	// Revert puts back the files of the last Apply, and restarts the node.
	Revert Operation = "revert"
	// Log only returns the node's last log lines.
	Log Operation = "log"
)

// Request is a step of `honua cluster apply` on one host. The host finishes it even if the connection is lost.
// The two ends may be of different releases, so a host refuses fields that it does not know.
type Request struct {
	Operation Operation `json:"operation"`
	// Archive is an encoded install archive, or nil.
	Archive []byte `json:"archive,omitempty"`
	// Trust replaces the CA certificates of an installed node, unless it is nil.
	Trust []byte `json:"trust,omitempty"`
	// Binary installs UploadedBinary, and Unit the systemd unit.
	Binary  bool `json:"binary,omitempty"`
	Unit    bool `json:"unit,omitempty"`
	Reload  bool `json:"reload,omitempty"`
	Restart bool `json:"restart,omitempty"`
	// RolesOnly takes nothing from the archive but the roles of identities, groups and workloads.
	RolesOnly bool `json:"rolesOnly,omitempty"`
	// These are as in Options.
	NewCluster    bool `json:"newCluster,omitempty"`
	Paused        bool `json:"paused,omitempty"`
	SkipHostCheck bool `json:"skipHostCheck,omitempty"`
}

// Response is the result of a Request.
type Response struct {
	// Error is empty after a success.
	Error    string   `json:"error,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Log is a paragraph with the node's last log lines, for Log and Revert.
	Log string `json:"log,omitempty"`
}

// Serve reads one Request, performs it on this machine, and writes the Response. Both are JSON.
func Serve(ctx context.Context, input io.Reader, output io.Writer) error {
	decoder := json.NewDecoder(input)
	decoder.DisallowUnknownFields()
	var request Request
	if err := decoder.Decode(&request); err != nil {
		return fmt.Errorf("this binary does not understand the request: %w", err)
	}
	var archive *nodearchive.Archive
	if request.Archive != nil {
		var err error
		archive, err = nodearchive.Decode(bytes.NewReader(request.Archive))
		if err != nil {
			return fmt.Errorf("this binary cannot read the archive: %w", err)
		}
	}
	options := Options{NewCluster: request.NewCluster, Paused: request.Paused, SkipHostCheck: request.SkipHostCheck, Progress: io.Discard}
	in, err := newInstaller(archive, options)
	if err != nil {
		return err
	}
	return json.NewEncoder(output).Encode(in.perform(ctx, request))
}

func (in *installer) perform(ctx context.Context, request Request) Response {
	ctx, cancel := context.WithTimeout(ctx, StepTimeout)
	defer cancel()
	var response Response
	var err error
	switch request.Operation {
	case Check:
		err = in.checkStep(ctx, request)
	case Apply:
		err = in.applyStep(ctx, request)
	case Revert:
		response.Log = in.lastLogLines(ctx)
		err = in.revertStep(ctx)
	case Log:
		response.Log = in.lastLogLines(ctx)
	default:
		err = fmt.Errorf("unknown operation %q", request.Operation)
	}
	response.Warnings = in.warnings
	if err != nil {
		response.Error = err.Error()
	}
	return response
}

func (in *installer) checkStep(ctx context.Context, request Request) error {
	in.restart = request.Restart
	in.rolesOnly = request.RolesOnly
	in.newBinary = request.Binary
	if request.Unit {
		in.putUnit()
	}
	if err := in.prepare(ctx); err != nil {
		return err
	}
	if request.Trust != nil {
		in.put(in.layout.File(nodearchive.CA), request.Trust, publicFile)
	}
	return in.check(ctx)
}

func (in *installer) applyStep(ctx context.Context, request Request) error {
	if err := os.MkdirAll(in.Root+RunDirectory, 0o700); err != nil {
		return err
	}
	if err := durable.RemoveIfPresent(in.Root + UndoFile); err != nil {
		return err
	}
	if err := in.checkStep(ctx, request); err != nil {
		return err
	}
	stopsFirst := request.NewCluster && request.Restart
	if stopsFirst { // or the old process could found the cluster, with its old settings
		if err := in.service.control(ctx, "stop"); err != nil {
			return err
		}
	}
	wasStopped := in.stopped(ctx) && !request.Restart
	replaced, err := in.commit()
	if err != nil && stopsFirst {
		return fmt.Errorf("%w\nThe node was stopped for this change, and stays stopped", err)
	}
	if err != nil {
		return err
	}
	if err := in.activate(ctx, request); err != nil {
		return in.undoFailedStart(ctx, err, replaced, wasStopped)
	}
	record, err := json.Marshal(replaced)
	if err == nil {
		err = durable.WriteFile(in.Root+UndoFile, record)
	}
	if err != nil {
		return fmt.Errorf("the node has its new files, but the previous ones were not saved for going back: %w", err)
	}
	return nil
}

// activate makes the node use the files that were just installed.
func (in *installer) activate(ctx context.Context, request Request) error {
	if in.archive == nil || in.archive.CertificatesOnly() { // a node reloads its TLS files automatically
		return nil
	}
	if err := in.allowBootstrap(ctx); err != nil {
		return err
	}
	verb := "start"
	if request.Restart {
		verb = "restart"
	} else if request.Reload {
		verb = "reload"
	}
	if err := in.startService(ctx, verb); err != nil {
		return err
	}
	if !request.RolesOnly { // else the file may have other keys that the process lacks
		in.recordLoadedSettings(ctx)
	}
	return nil
}

// undoFailedStart returns a node that did not start to its previous state. The error says what that state is.
func (in *installer) undoFailedStart(ctx context.Context, cause error, replaced undo, wasStopped bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), StepTimeout)
	defer cancel()
	cause = fmt.Errorf("%w\n%s", cause, in.lastLogLines(ctx))
	if in.installed == nil {
		return fmt.Errorf("the node is installed, but did not start: %w", cause)
	}
	verb := "start" // a failed reload is no reason to stop a node
	if wasStopped {
		verb = "stop"
	} else if in.restart {
		verb = "restart"
	}
	if err := in.restore(ctx, replaced, verb); err != nil {
		return fmt.Errorf("%w\nGoing back to its previous files failed too, so the node may be down: %w", cause, err)
	}
	return fmt.Errorf("%w\nThe node has its previous files again", cause)
}

func (in *installer) revertStep(ctx context.Context) error {
	record, err := os.ReadFile(in.Root + UndoFile)
	if err != nil {
		return fmt.Errorf("the node keeps its new files, because the previous ones cannot be read: %w", err)
	}
	var replaced undo
	if err := json.Unmarshal(record, &replaced); err != nil {
		return err
	}
	if err := in.createAccount(ctx); err != nil {
		return err
	}
	return errors.Join(in.restore(ctx, replaced, "restart"), os.Remove(in.Root+UndoFile))
}

// restore puts back the replaced files, and runs a verb of systemctl even if some are missing.
func (in *installer) restore(ctx context.Context, replaced undo, verb string) error {
	return errors.Join(in.putBack(replaced), in.service.control(ctx, daemonReload), in.service.control(ctx, verb))
}

// recordLoadedSettings notes that the process has the installed settings, although that file may be newer than the process.
// Without the note, the next run only restarts the node once more, so failures are ignored.
func (in *installer) recordLoadedSettings(ctx context.Context) {
	outdated, _ := filepath.Glob(in.Root + LoadedPrefix + "*")
	for _, path := range outdated {
		_ = os.Remove(path)
	}
	process, processErr := in.service.property(ctx, "InvocationID")
	settings, settingsErr := os.ReadFile(in.layout.Settings())
	if processErr == nil && settingsErr == nil {
		_ = durable.WriteFile(in.Root+LoadedPrefix+process, settings)
	}
}

// loadedSettings returns what recordLoadedSettings has noted for the running process, or nil.
func (in *installer) loadedSettings(ctx context.Context) *config.Config {
	if in.service == nil {
		return nil
	}
	process, _ := in.service.property(ctx, "InvocationID") // without it, there is no such file
	loaded, err := config.Load(in.Root+LoadedPrefix+process, in.environ)
	if err != nil {
		return nil
	}
	return loaded
}
