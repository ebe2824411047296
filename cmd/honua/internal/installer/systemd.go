package installer

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"regexp"
	"strings"

	"github.com/honua-io/honua-gitops/deploy"
)

// account is the user honua and its group.
type account struct{ uid, gid int }

// createAccount creates the user unless it exists. Below a root directory, the caller runs the node instead.
func (in *installer) createAccount(ctx context.Context) error {
	if in.Root != "" {
		return nil
	}
	if _, err := run(ctx, deploy.SystemdUsers, "systemd-sysusers", "-"); err != nil {
		return err
	}
	// Without cgo, package os/user would miss a user from a directory service.
	in.account = &account{}
	for flag, id := range map[string]*int{"-u": &in.account.uid, "-g": &in.account.gid} {
		output, err := run(ctx, "", "id", flag, "honua")
		if err != nil {
			return err
		}
		if _, err := fmt.Sscan(output, id); err != nil {
			return fmt.Errorf("id %s honua: %w", flag, err)
		}
	}
	return nil
}

// unitUnsafe has the characters that systemd refuses or expands in some of a unit's paths, even in quotes.
const unitUnsafe = "\"'\\$*?[\t\r\n"

// unitBelow returns the systemd unit for a node below a root directory.
func unitBelow(root string) string {
	root = strings.ReplaceAll(root, "%", "%%")
	paths := regexp.MustCompile(`/(usr/local/bin|etc|var)/honua\S*`)
	var unit strings.Builder
	for line := range strings.Lines(deploy.SystemdUnit) {
		// Only lists are split at spaces. Elsewhere, quotes would be part of the path.
		isList := strings.HasPrefix(line, "ExecStart=") || strings.HasPrefix(line, "ReadWritePaths=")
		unit.WriteString(paths.ReplaceAllStringFunc(line, func(path string) string {
			if isList && strings.Contains(root, " ") {
				return `"` + root + path + `"`
			}
			return root + path
		}))
	}
	return unit.String()
}

// service controls the unit of this machine's node.
type service interface {
	// control runs systemctl with a verb, such as restart.
	control(ctx context.Context, verb string) error
	property(ctx context.Context, name string) (string, error)
	// log returns the unit's last log lines.
	log(ctx context.Context) (string, error)
}

// systemd is the real service.
type systemd struct{}

func (systemd) control(ctx context.Context, verb string) error {
	args := []string{verb, "honua"}
	if verb == daemonReload {
		args = args[:1]
	}
	_, err := run(ctx, "", "systemctl", args...)
	return err
}

func (systemd) property(ctx context.Context, name string) (string, error) {
	value, err := run(ctx, "", "systemctl", "show", "honua", "--property", name, "--value")
	return strings.TrimSpace(value), err
}

func (systemd) log(ctx context.Context) (string, error) {
	return run(ctx, "", "journalctl", "--unit", "honua", "--lines", "15", "--output", "cat", "--no-pager")
}

const daemonReload = "daemon-reload"

// startService enables the unit, and runs a verb that leaves it running. `enable --now` can succeed although the start fails.
func (in *installer) startService(ctx context.Context, verb string) error {
	for _, verb := range []string{daemonReload, "enable", verb} {
		if err := in.service.control(ctx, verb); err != nil {
			return err
		}
	}
	return nil
}

// stopped reports whether the node is known to have no process.
func (in *installer) stopped(ctx context.Context) bool {
	if in.service == nil {
		return false
	}
	pid, err := in.service.property(ctx, "MainPID")
	return err == nil && pid == "0"
}

// lastLogLines returns a paragraph for a message.
func (in *installer) lastLogLines(ctx context.Context) string {
	lines, err := in.service.log(ctx)
	if err != nil {
		return "The node's log cannot be read: " + err.Error()
	}
	return "The node's last log lines:\n    " + strings.ReplaceAll(strings.TrimSpace(lines), "\n", "\n    ")
}

func run(ctx context.Context, input, name string, args ...string) (string, error) {
	command := exec.CommandContext(ctx, name, args...)
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", command, err, bytes.TrimSpace(output))
	}
	return string(output), nil
}
