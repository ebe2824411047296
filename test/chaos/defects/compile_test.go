//go:build bulk

package defects

import (
	"os/exec"
	"testing"
)

func TestProductCompilesWithAllDefects(t *testing.T) {
	overlay, err := allTogether().overlay(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	packages := []string{"./api/admin", "./cluster", "./fsm", "./reconciler/node"}
	command := exec.CommandContext(t.Context(), "go", append([]string{"build", "-tags", "chaos", "-overlay", overlay}, packages...)...)
	command.Dir = "../../.."
	if output, err := command.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, output)
	}
}
