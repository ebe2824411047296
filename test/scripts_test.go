package test

import (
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
