//go:build unix && !quicktest

package test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// standInMake is a script that replaces make. .ci/run and `make test-release` call it once for each stage (a make
// target, such as lint). The script records the stage and its random seeds, and fails if $FAILING lists the stage.
const standInMake = `#!/bin/sh
echo "$2 $3 HONUA_TEST_SEED=$HONUA_TEST_SEED" >>"$CALLS"
case " $FAILING " in *" $2 "*) exit 2 ;; esac
`

// stagedRun is the result of running .ci/run or `make test-release` with standInMake.
type stagedRun struct {
	output string
	passed bool
	// stages are the stages that ran, and seeds has the seeds that each of them got.
	stages, seeds []string
}

// runStages runs commandLine, which calls .ci/run or make test-release. The stages in `failing` fail, and all others pass.
func runStages(t *testing.T, commandLine string, failing ...string) stagedRun {
	t.Helper()
	dir := t.TempDir()
	standIn := filepath.Join(dir, "stand-in")
	calls := filepath.Join(dir, "calls")
	if err := os.WriteFile(standIn, []byte(standInMake), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(calls, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	// This stand-in for dpkg-query makes .ci/run see every Debian package as installed.
	if err := os.WriteFile(filepath.Join(dir, "dpkg-query"), []byte("#!/bin/sh\necho install ok installed\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), "bash", "-c", commandLine)
	command.Dir = ".."
	// Start from an empty environment. This test itself runs under .ci/run, whose variables must not leak into the run under test.
	command.Env = []string{
		"PATH=" + dir + ":" + os.Getenv("PATH"), "MAKE=" + standIn, "CALLS=" + calls, "FAILING=" + strings.Join(failing, " "),
	}
	output, err := command.CombinedOutput()

	run := stagedRun{output: string(output), passed: err == nil}
	for line := range strings.Lines(source(t, calls)) {
		stage, seeds, _ := strings.Cut(strings.TrimSpace(line), " ")
		run.stages = append(run.stages, stage)
		run.seeds = append(run.seeds, seeds)
	}
	return run
}

func TestReleaseRunsEveryDocumentedStageWithOneSeed(t *testing.T) {
	run := runStages(t, "make test-release")
	if !run.passed {
		t.Fatalf("the run failed:\n%s", run.output)
	}
	_, list, _ := strings.Cut(source(t, "README.md"), "the same random seed:")
	list, _, _ = strings.Cut(list, ".")
	documented := regexp.MustCompile(`[a-z-]+`).FindAllString(strings.ReplaceAll(list, " and ", " "), -1)
	if !slices.Equal(run.stages, documented) {
		t.Errorf("ran %v, but README.md lists %v", run.stages, documented)
	}
	firstLine, _, _ := strings.Cut(run.output, "\n")
	seed := strings.TrimPrefix(firstLine, "HONUA_TEST_SEED=")
	wantSeeds := "FROM=" + seed + " HONUA_TEST_SEED=" + seed
	makefile := source(t, "../Makefile")
	for i, stage := range run.stages {
		if !strings.Contains(makefile, "\n"+stage+":") {
			t.Errorf("make has no target %s", stage)
		}
		if run.seeds[i] != wantSeeds {
			t.Errorf("%s got %s, want %s", stage, run.seeds[i], wantSeeds)
		}
	}
}

func TestReleaseReportsEveryFailingStageAndRepeatsEachAlone(t *testing.T) {
	checkFailuresAreReported(t, "make test-release", "test", "sim")
}

// .ci/run runs the stages test and test-race in the foreground, and lint in the background. This test makes all three
// fail, to check that both kinds of failure are reported.
func TestCIReportsEveryFailingStageAndRepeatsEachAlone(t *testing.T) {
	checkFailuresAreReported(t, ".ci/run", "test", "test-race", "lint")
}

func checkFailuresAreReported(t *testing.T, commandLine string, failing ...string) {
	t.Helper()
	all := runStages(t, commandLine)
	if !all.passed {
		t.Fatalf("the run failed although no stage did:\n%s", all.output)
	}
	for _, stage := range failing {
		if run := runStages(t, commandLine, stage); run.passed {
			t.Errorf("the run passed although %s failed:\n%s", stage, run.output)
		}
	}
	run := runStages(t, commandLine, failing...)
	if len(run.stages) != len(all.stages) {
		t.Fatalf("ran %v, want all of %v:\n%s", run.stages, all.stages, run.output)
	}
	_, summary, _ := strings.Cut(run.output, "=== summary\n")
	repeats := regexp.MustCompile(`FAILED.*to repeat it: (.*)`).FindAllStringSubmatch(summary, -1)
	if len(repeats) != len(failing) {
		t.Fatalf("want a command for each of %v:\n%s", failing, summary)
	}
	for i, repeat := range repeats {
		again := runStages(t, repeat[1])
		if !again.passed || !slices.Equal(again.stages, failing[i:i+1]) {
			t.Fatalf("%s ran %v, want only %s:\n%s", repeat[1], again.stages, failing[i], again.output)
		}
		if again.seeds[0] != run.seeds[0] {
			t.Errorf("%s got %s, want %s", repeat[1], again.seeds[0], run.seeds[0])
		}
	}
}

// make has nothing to do for the name of a folder, such as fsm, and would report success.
func TestReleaseRefusesUnknownStages(t *testing.T) {
	for stages, want := range map[string]string{"sim fsm": "unknown stage fsm", "": "names no stage"} {
		run := runStages(t, "make test-release STAGES='"+stages+"'")
		if run.passed || len(run.stages) > 0 || !strings.Contains(run.output, want) {
			t.Errorf("STAGES=%q ran %v, want the error %q:\n%s", stages, run.stages, want, run.output)
		}
	}
}

func TestCIRefusesUnknownStages(t *testing.T) {
	run := runStages(t, ".ci/run test fsm")
	if run.passed || len(run.stages) > 0 || !strings.Contains(run.output, "unknown stage fsm") {
		t.Errorf("ran %v, want a refusal:\n%s", run.stages, run.output)
	}
}

func TestWorkflowRunsEachStageOfCIOnce(t *testing.T) {
	var inWorkflow []string
	jobs := regexp.MustCompile(`(?m)^ +- \{ name: [\w-]+, stages: (.*) \}$`)
	for _, job := range jobs.FindAllStringSubmatch(source(t, "../.github/workflows/ci.yml"), -1) {
		inWorkflow = append(inWorkflow, runStages(t, ".ci/run "+job[1]).stages...)
	}
	want := append(runStages(t, ".ci/run").stages, "test-slow", "test-kubernetes")
	slices.Sort(inWorkflow)
	slices.Sort(want)
	if !slices.Equal(inWorkflow, want) {
		t.Errorf("the workflow runs %v, and .ci/run %v", inWorkflow, want)
	}
}

// A workflow that is left behind stops working when GitHub retires the runtime of its actions.
func TestWorkflowsUseOneVersionOfEachAction(t *testing.T) {
	files, err := filepath.Glob("../.github/workflows/*.yml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	uses := regexp.MustCompile(`uses: (\S+)@(\S+)`)
	versions := map[string]string{}
	for _, file := range files {
		for _, match := range uses.FindAllStringSubmatch(source(t, file), -1) {
			action := match[1]
			if other, seen := versions[action]; seen && other != match[2] {
				t.Errorf("%s has %s@%s, and another step has %s", file, action, match[2], other)
			}
			versions[action] = match[2]
		}
	}
}

func TestRunsContinueAfterAFailure(t *testing.T) {
	for run, want := range map[string]int{"short": 2, "race": 2, "long": 2} {
		if calls := goTestCalls(t, run); len(calls) != want {
			t.Errorf("test.sh %s called go test %d times, want %d: %q", run, len(calls), want, calls)
		}
	}
}
