package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// binaryVariable is the environment variable with the program to test. If it is not set, Main
// builds one.
const binaryVariable = "HONUA_TEST_BINARY"

// Main builds the program, runs the tests and returns their exit code. The program is built without
// the race detector, because the tests measure and kill what operators run.
func Main(m *testing.M) int {
	// A command without --address would otherwise go to the current context of whoever runs the tests.
	if err := os.Setenv(connection.EnvContextsFile, os.DevNull); err != nil {
		return complain(err)
	}
	if os.Getenv(binaryVariable) == "" {
		dir, err := os.MkdirTemp("", "honua-test-")
		if err != nil {
			return complain(err)
		}
		defer func() { _ = os.RemoveAll(dir) }()
		program := filepath.Join(dir, "honua")
		if err := build(program); err != nil {
			return complain(err)
		}
		if err := os.Setenv(binaryVariable, program); err != nil {
			return complain(err)
		}
	}
	return m.Run()
}

func build(program string, flags ...string) error {
	arguments := append([]string{"build", "-o", program}, flags...)
	command := exec.Command("go", append(arguments, "github.com/honua-io/honua-gitops/cmd/honua")...)
	command.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}

// Build builds a program with other flags of go build than Binary has, such as -tags.
func Build(t testing.TB, flags ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "honua")
	if err := build(program, flags...); err != nil {
		t.Fatal(err)
	}
	return program
}

func complain(err error) int {
	fmt.Fprintln(os.Stderr, err)
	return 1
}

// Programs returns a folder for PATH in which the program under test is called honua.
func Programs(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Symlink(Binary(t), filepath.Join(dir, "honua")); err != nil {
		t.Fatal(err)
	}
	return dir
}

// SetBinary makes Binary return another program than the one that Main builds.
func SetBinary(program string) error { return os.Setenv(binaryVariable, program) }

// Binary returns the path of the program under test.
func Binary(t testing.TB) string {
	t.Helper()
	program := os.Getenv(binaryVariable)
	if program == "" {
		t.Fatal("the test package's TestMain has to call harness.Main")
	}
	return program
}
