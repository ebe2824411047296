package cli

import (
	"fmt"
	"github.com/honua-io/honua-gitops/internal/model"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/internal/change/plans"
)

// printedAtATerminal returns what a function writes to a pseudo-terminal.
func printedAtATerminal(t *testing.T, write func(io.Writer)) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer screen.Close()
	if err := unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(int(screen.Fd()), unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_WRONLY|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	write(terminal)
	_ = terminal.Close()
	text, _ := io.ReadAll(screen) // a closed terminal ends with EIO
	return strings.ReplaceAll(string(text), "\r\n", "\n")
}

func TestPlanOmitsEmptySectionsOnlyAtATerminal(t *testing.T) {
	const none = ":\n  - None\n\n"
	const removed = "Removed:\n  - File: notes.txt\n\n"
	for _, test := range []struct {
		plan             plans.Plan
		terminal, script string
	}{
		{plans.Plan{Risk: model.RiskLow}, "No changes.\n\n", "Added" + none + "Modified" + none + "Removed" + none + "Migrations" + none},
		{
			plans.Plan{Removed: []plans.Item{{Kind: plans.KindFile, ID: "notes.txt", File: "notes.txt"}}},
			removed, "Added" + none + "Modified" + none + removed + "Migrations" + none,
		},
	} {
		for _, format := range []string{"", formatWide} {
			write := func(out io.Writer) {
				s := &Session{Out: out}
				s.Flags.Output = format
				if err := s.WritePlan(out, test.plan); err != nil {
					t.Error(err)
				}
			}
			var script strings.Builder
			write(&script)
			for got, want := range map[string]string{printedAtATerminal(t, write): test.terminal, script.String(): test.script} {
				if _, sections, _ := strings.Cut(got, "\n\n"); sections != want+"Estimated Duration: unknown\n" {
					t.Errorf("-o %q printed\n%s\nwant the sections\n%s", format, got, want)
				}
			}
		}
	}
}
