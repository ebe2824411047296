//go:build unix

package seed

import (
	"os/exec"
	"regexp"
	"slices"
	"testing"
)

func TestLoggedCommandRepeatsTheFailure(t *testing.T) {
	t.Setenv("HONUA_TEST_SEED", "1") // the logged command must not rely on the caller's seed
	commands := regexp.MustCompile(`to repeat this test: (.*)`)
	outcomes := regexp.MustCompile(`outcome: .*`)
	for name, flags := range map[string]string{
		"error in a subtest": `-run 'TestRun$' -short -label "it's \$HOME"`,
		"panic":              `-run TestRunEach`,
	} {
		t.Run(name, func(t *testing.T) {
			first := runFailing(t, "HONUA_TEST_SEED=42 go test -tags failing ./testdata/failing "+flags)
			logged := commands.FindAllStringSubmatch(first, -1)
			want := outcomes.FindAllString(first, -1)
			if len(logged) != 1 || len(want) == 0 {
				t.Fatalf("want one command and an outcome:\n%s", first)
			}
			again := runFailing(t, logged[0][1])
			if got := outcomes.FindAllString(again, -1); !slices.Equal(got, want) {
				t.Errorf("%s gives %q, want %q:\n%s", logged[0][1], got, want, again)
			}
		})
	}
}

// runFailing runs a shell command that must fail, and returns its output.
func runFailing(t *testing.T, command string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-c", command).CombinedOutput()
	if err == nil {
		t.Fatalf("%s succeeded:\n%s", command, out)
	}
	return string(out)
}
