package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// pkg is what "go list" says of a package.
type pkg struct {
	Dir, ImportPath, Name string
	GoFiles               []string
	Module                struct{ Path, Dir string }
}

// relative returns a file's path within the module.
func (p pkg) relative(name string) string {
	path, err := filepath.Rel(p.Module.Dir, filepath.Join(p.Dir, name))
	if err != nil {
		return name
	}
	return filepath.ToSlash(path)
}

func listPackages(ctx context.Context, patterns []string) ([]pkg, error) {
	out, err := exec.CommandContext(ctx, "go", append([]string{"list", "-json=Dir,ImportPath,Name,GoFiles,Module"}, patterns...)...).Output()
	if err != nil {
		return nil, explained(err)
	}
	var found []pkg
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p pkg
		if err := d.Decode(&p); err != nil {
			return nil, err
		}
		found = append(found, p)
	}
	return found, nil
}

// explained adds what a command wrote to its standard error.
func explained(err error) error {
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && len(exit.Stderr) > 0 {
		return fmt.Errorf("%w\n%s", err, exit.Stderr)
	}
	return err
}

// program is the test program of one package, with all its removable checks.
type program struct {
	path, dir, scratch string
	// quiet are flags with which failing tests write nothing into the tree.
	quiet []string
}

// testersOf returns the packages whose tests count for a package: at first its own, then others that test it as a part of
// what they test.
func testersOf(ctx context.Context, p pkg) ([]pkg, error) {
	var others []string
	switch p.relative("") {
	case "internal/serving/indexed", "internal/serving/sqlite":
		others = []string{"./api/ogc", "./internal/serving/registry"} // they ask every kind of file the same questions
	case "fsm":
		others = []string{"./api/admin", "./reconciler/leader", "./test/sim"}
	case "reconciler/leader", "reconciler/node", "reconciler/replicator", "internal/blobstore":
		others = []string{"./test/sim"}
	case "internal/serving/registry", "internal/dataset":
		others = []string{"./internal/serving/indexed", "./api/ogc"}
	case "api/admin":
		others = []string{"./api/auth", "./api/console", "./cmd/honua"}
	}
	if strings.HasPrefix(p.relative(""), "cmd/honua/") {
		others = []string{"./cmd/honua"} // its tests run whole command lines
	}
	if strings.HasPrefix(p.relative(""), "cluster/internal/") {
		others = []string{"./cluster"} // its tests run whole clusters
	}
	if len(others) == 0 {
		return []pkg{p}, nil
	}
	found, err := listPackages(ctx, others)
	return append([]pkg{p}, found...), err
}

// build builds the tests of one package with the removable checks of another one, or its own.
func build(ctx context.Context, tester, p pkg, checks int, changed map[string][]byte) (*program, error) {
	scratch, err := os.MkdirTemp("", "mutants")
	if err != nil {
		return nil, err
	}
	built := &program{path: filepath.Join(scratch, "tests"), dir: tester.Dir, scratch: scratch}
	changed[filepath.Join(p.Dir, "mutants_switch.go")] = switches(p.Name, checks)
	replace := map[string]string{}
	for path, content := range changed {
		copied := filepath.Join(scratch, strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(copied, content, 0o600); err != nil {
			return built, err
		}
		replace[path] = copied
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return built, err
	}
	file := filepath.Join(scratch, "overlay.json")
	if err := os.WriteFile(file, overlay, 0o600); err != nil {
		return built, err
	}
	out, err := exec.CommandContext(ctx, "go", "test", "-c", "-overlay", file, "-o", built.path, tester.ImportPath).CombinedOutput()
	if err != nil {
		return built, fmt.Errorf("the tests of %s cannot be built with removable checks: %w\n%s", tester.ImportPath, err, out)
	}
	if help, _ := exec.CommandContext(ctx, built.path, "-help").CombinedOutput(); bytes.Contains(help, []byte("-rapid.nofailfile")) {
		built.quiet = []string{"-rapid.nofailfile"}
	}
	return built, nil
}

func (t *program) remove() error { return os.RemoveAll(t.scratch) }

// tests lists the tests of the program whose names match a regular expression.
func (t *program) tests(ctx context.Context, only string) ([]string, error) {
	if _, err := os.Stat(t.path); errors.Is(err, os.ErrNotExist) {
		return nil, nil // the package has no test files
	}
	c := exec.CommandContext(ctx, t.path, "-test.list", only)
	c.Dir = t.dir
	out, err := c.Output()
	names := slices.DeleteFunc(strings.Fields(string(out)), func(name string) bool { return strings.HasPrefix(name, "Benchmark") })
	return names, explained(err)
}

// run runs some tests. It returns what they printed if they failed.
func (t *program) run(ctx context.Context, tests []string, limit time.Duration, environment ...string) (took time.Duration, failure string) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c := exec.CommandContext(ctx, t.path, append(t.quiet, "-test.failfast", "-test.run", "^("+strings.Join(tests, "|")+")$")...)
	c.Dir = t.dir
	c.Env = append(os.Environ(), environment...)
	c.WaitDelay = time.Second
	begun := time.Now()
	out, err := c.CombinedOutput()
	if err != nil {
		return time.Since(begun), fmt.Sprintf("%v\n%s", err, out)
	}
	return time.Since(begun), ""
}
