package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"regexp"
	"strings"

	"github.com/honua-io/honua-gitops/deploy"
)

const environmentFile = "honua.env"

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

func startService(ctx context.Context) error {
	// `enable --now` can succeed although the start fails.
	for _, args := range [][]string{{"daemon-reload"}, {"enable", "honua"}, {"start", "honua"}} {
		if _, err := run(ctx, "", "systemctl", args...); err != nil {
			return fmt.Errorf("%w\nFind the cause with sudo journalctl -u honua, and run this command again", err)
		}
	}
	return nil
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

// readEnvironmentFile returns the NAME=value lines of the unit's EnvironmentFile, without quotes around values. It does
// not interpret escapes or continued lines.
func readEnvironmentFile(path string) ([]string, error) {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var environ []string
	for line := range strings.Lines(string(content)) {
		name, value, found := strings.Cut(strings.TrimSpace(line), "=")
		if found && !strings.ContainsAny(name, "#;") {
			environ = append(environ, strings.TrimSpace(name)+"="+unquote(strings.TrimSpace(value)))
		}
	}
	return environ, nil
}

func unquote(value string) string {
	for _, quote := range []string{`"`, `'`} {
		if len(value) >= 2 && strings.HasPrefix(value, quote) && strings.HasSuffix(value, quote) {
			return value[1 : len(value)-1]
		}
	}
	return value
}
