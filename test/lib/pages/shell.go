package pages

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// Shell runs the commands of one block, as if somebody typed them into one shell: exports, assignments and changes of
// the folder apply to the following commands.
type Shell struct {
	// Dir is the folder in which the shell begins.
	Dir string
	// Env overrides the environment of the test.
	Env []string
	// Places has pairs: a place in the documentation, such as /etc/honua, and the place to use instead.
	Places []string
	// Input is the standard input of each command.
	Input string
	// Wrap is a command that runs the shell, such as one that enters other namespaces.
	Wrap []string

	before []string
}

var (
	settles = regexp.MustCompile(`^(cd |export |\w+=\S)`)
	// outcome matches a comment that names an exit code other than 0, as in "# 2: something changes".
	outcome = regexp.MustCompile(`#[^'"]*\b([1-9]): [^'"]*$`)
)

// Here returns a command with the places of this machine.
func (s *Shell) Here(command string) string { return strings.NewReplacer(s.Places...).Replace(command) }

// Command returns the process that Run starts. The end of the context kills it.
func (s *Shell) Command(ctx context.Context, command string) *exec.Cmd {
	here := s.Here(command)
	script := strings.Join(append(s.before, here), "\n")
	if settles.MatchString(here) {
		s.before = append(s.before, here)
	}
	words := append(append([]string(nil), s.Wrap...), "bash", "-euo", "pipefail", "-c", script)
	shell := exec.CommandContext(ctx, words[0], words[1:]...)
	shell.Dir = s.Dir
	shell.Env = append(append(os.Environ(), "NO_COLOR=1"), s.Env...)
	if s.Input != "" {
		shell.Stdin = strings.NewReader(s.Input)
	}
	return shell
}

// Run runs a command, and returns its output. An exit code other than 0 is an error, unless a comment after the command
// names it.
func (s *Shell) Run(t testing.TB, command string) (string, error) {
	t.Helper()
	shell := s.Command(t.Context(), command)
	var out bytes.Buffer
	shell.Stdout = &out
	shell.Stderr = &out
	err := shell.Run()
	if m := outcome.FindStringSubmatch(command); m != nil && err != nil && strconv.Itoa(shell.ProcessState.ExitCode()) == m[1] {
		err = nil
	}
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", s.Here(command), err, out.String())
	}
	return out.String(), err
}
