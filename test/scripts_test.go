package test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// The scripts behind `make run` and `make test` also run on macOS, which has bash 3.2 and BSD tools.
func TestEverydayScriptsArePortable(t *testing.T) {
	unportable := regexp.MustCompile(strings.Join([]string{
		`\b(mapfile|readarray|coproc|wait -n|(declare|local) -[Agn])\b`,
		`\|&|&>>|;;&|\[\[ -v |\$\{\w+(,|\^|@|\[-)`,
		`=\(\)`, // with set -u, an empty array counts as unset
		`[ (](nproc|timeout|realpath|readlink -f|sed -i|grep -P|xargs -r|stat -c|date -d)\b`,
	}, "|"))
	for _, script := range []string{"build.sh", "cli.sh", "test.sh"} {
		for line := range strings.Lines(source(t, "../internal/tools/"+script)) {
			code, _, _ := strings.Cut(line, "# ")
			if found := unportable.FindString(code); found != "" {
				t.Errorf("%s uses %q: %s", script, found, line)
			}
		}
	}
}

func TestCITemplatesUseTheInstaller(t *testing.T) {
	templates, err := filepath.Glob("../deploy/ci/*.yml")
	if err != nil || len(templates) == 0 {
		t.Fatal(templates, err)
	}
	for _, template := range templates {
		if !regexp.MustCompile(`bash \.\w+/install-honua\.sh `).MatchString(source(t, template)) {
			t.Errorf("%s installs nothing", template)
		}
	}
}

// The jobs of forks get no variables. In GitLab, a job for merge requests must not become the only one that is checked.
func TestCITemplatesForRequestsNeedNoVariablesAndKeepOtherJobs(t *testing.T) {
	for name, wanted := range map[string]string{
		"github.yml": `(?m)^  HONUA_VERSION: \d`, "gitea.yml": `(?m)^  HONUA_VERSION: \d`, "github-diff.yml": `(?m)^  HONUA_VERSION: latest`,
		"gitlab.yml": `(?ms)^workflow:\n  rules:.*HONUA_VERSION: \d`, "gitlab-diff.yml": `(?m)^workflow:\n  rules:`,
	} {
		text := source(t, "../deploy/ci/"+name)
		if strings.Contains(text, "vars.") || !regexp.MustCompile(wanted).MatchString(text) {
			t.Errorf("%s uses a variable of the repository, or does not match %s", name, wanted)
		}
	}
}

// By default, GitLab starts two pipelines for a push to a branch with an open merge request: one for the branch, and one
// for the merge request. The templates must skip the first.
func TestGitLabTemplatesRunNoJobTwice(t *testing.T) {
	const skipsPush = `(?m)^    - if: .*"push".*\$CI_OPEN_MERGE_REQUESTS\n      when: never.*\n    - when: always$`
	for _, name := range []string{"gitlab.yml", "gitlab-diff.yml"} {
		if !regexp.MustCompile(skipsPush).MatchString(source(t, "../deploy/ci/"+name)) {
			t.Errorf("%s has no workflow rule against the branch's own pipeline", name)
		}
	}
}

// The first rule that matches decides, so the exemption has to precede the rule that skips a pipeline.
func TestGitLabTemplatesKeepThePipelinesOfProtectedBranches(t *testing.T) {
	const exemption = `- if: $CI_COMMIT_REF_PROTECTED == "true" || $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH` + "\n    - "
	for _, name := range []string{"gitlab.yml", "gitlab-diff.yml"} {
		if before, _, _ := strings.Cut(source(t, "../deploy/ci/"+name), "when: never"); !strings.Contains(before, exemption) {
			t.Errorf("%s can skip the pipeline of a protected branch", name)
		}
	}
}

func TestDiffTemplatesTakeOnlyCodesFromLabels(t *testing.T) {
	const labels = "bug,expect:outliers,expect:$(echo x),expect:a --to=b,no expect:duplicates,expect:count-dropped"
	for _, name := range []string{"github-diff.yml", "gitlab-diff.yml"} {
		assignment := regexp.MustCompile(`EXPECT=.*`).FindString(source(t, "../deploy/ci/"+name))
		command := exec.CommandContext(t.Context(), "sh", "-c", assignment+"; echo $EXPECT")
		command.Env = append(os.Environ(), "LABELS="+labels, "CI_MERGE_REQUEST_LABELS="+labels)
		if got, err := command.Output(); err != nil || string(got) != "--expect=outliers --expect=count-dropped\n" {
			t.Errorf("%s: got %q: %v", name, got, err)
		}
	}
}
