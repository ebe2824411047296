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
