package defects

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Build builds the program under test: with the tag chaos and with one defect, or with none if the name is empty.
func Build(ctx context.Context, program, defect string) error {
	arguments := []string{"build", "-tags", "chaos", "-o", program}
	if defect != "" {
		d, err := named(defect)
		if err != nil {
			return err
		}
		scratch, err := os.MkdirTemp("", "honua-defect")
		if err != nil {
			return err
		}
		defer os.RemoveAll(scratch)
		overlay, err := d.overlay(ctx, scratch)
		if err != nil {
			return err
		}
		arguments = append(arguments, "-overlay", overlay)
	}
	command := exec.CommandContext(ctx, "go", append(arguments, "github.com/honua-io/honua-gitops/cmd/honua")...)
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("build honua: %w\n%s", err, output)
	}
	return nil
}

// InLosses runs the leader losses with the defect, at most as many as `make losses` does. It returns the line that reports the
// broken promise; empty if they did not find the defect.
func (d Defect) InLosses(ctx context.Context) (string, error) {
	scratch, err := os.MkdirTemp("", "honua-defect")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(scratch)
	overlay, err := d.overlay(ctx, scratch)
	if err != nil {
		return "", err
	}
	output, err := exec.CommandContext(ctx, "go", "test", "-count=1", "-vet=off", "-v", "-failfast", "-timeout=0", "-overlay", overlay,
		"-run", "^TestLeaderLosses$", "github.com/honua-io/honua-gitops/cluster", "-losses=5000").CombinedOutput()
	for line := range strings.Lines(string(output)) {
		for _, promise := range d.Breaks {
			if strings.Contains(line, promise+": ") {
				return strings.TrimSpace(line), nil
			}
		}
	}
	if err != nil {
		return "", fmt.Errorf("the leader losses failed as something else: %w\n%s", err, output)
	}
	return "", nil
}

func named(name string) (Defect, error) {
	for _, d := range All() {
		if d.Name == name {
			return d, nil
		}
	}
	return Defect{}, fmt.Errorf("there is no defect %q", name)
}

// overlay writes changed copies of the defect's files to a folder. It returns a file with which the go command reads
// them in place of the product's (go help build, -overlay).
func (d Defect) overlay(ctx context.Context, dir string) (string, error) {
	root, err := moduleFolder(ctx)
	if err != nil {
		return "", err
	}
	changed := map[string]string{}
	for _, edit := range d.Edits {
		path := filepath.Join(root, edit.File)
		source := path
		if changed[path] != "" { // by an edit before this one
			source = changed[path]
		}
		content, err := os.ReadFile(source)
		if err != nil {
			return "", err
		}
		if n := strings.Count(string(content), edit.Old); n != 1 {
			return "", fmt.Errorf("defect %q: %s has this text %d times, not once: %q", d.Name, edit.File, n, edit.Old)
		}
		changed[path] = filepath.Join(dir, strings.ReplaceAll(edit.File, "/", "_"))
		if err := os.WriteFile(changed[path], []byte(strings.Replace(string(content), edit.Old, edit.Replace, 1)), 0o600); err != nil {
			return "", err
		}
	}
	content, err := json.Marshal(map[string]any{"Replace": changed})
	overlay := filepath.Join(dir, "overlay.json")
	return overlay, errors.Join(err, os.WriteFile(overlay, content, 0o600))
}

// moduleFolder returns the folder of the product's go.mod.
func moduleFolder(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}").Output()
	if err != nil {
		return "", fmt.Errorf("find the product's folder: %w", err)
	}
	return strings.TrimSpace(string(out)), nil
}
