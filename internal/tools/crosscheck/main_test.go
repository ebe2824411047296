package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestAUnixSystemCallFailsOnlyForWindows(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"go.mod":  "module example\n\ngo 1.27\n",
		"main.go": "package main\n\nimport \"syscall\"\n\nfunc main() { _ = syscall.Flock(0, 0) }\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := check(dir, "darwin"); err != nil {
		t.Errorf("darwin: %v", err)
	}
	if err := check(dir, "windows"); err == nil || !strings.Contains(err.Error(), "syscall.Flock") {
		t.Errorf("windows: %v", err)
	}
}
