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

// `honua version` prints 0.5.0, whereas Go knows that release as v0.5.0.
func TestCITemplatesInstallThePrintedVersion(t *testing.T) {
	installStep := regexp.MustCompile(`(?m)\|\n((?: +[^- ].*\n)*.*go install .*)$`)
	templates, err := filepath.Glob("../deploy/ci/*.yml")
	if err != nil || len(templates) == 0 {
		t.Fatal(templates, err)
	}
	for _, template := range templates {
		step := installStep.FindStringSubmatch(source(t, template))
		if step == nil {
			t.Fatalf("%s installs nothing", template)
		}
		for version, want := range map[string]string{"0.5.0": "@v0.5.0", "v0.5.0": "@v0.5.0", "2d39fc70": "@2d39fc70"} {
			shell := exec.CommandContext(t.Context(), "sh", "-ec", `go() { printf %s "$2"; }`+"\n"+step[1])
			shell.Env = append(os.Environ(), "HOME="+t.TempDir(), "HONUA_VERSION="+version)
			out, err := shell.CombinedOutput()
			if err != nil || !strings.HasSuffix(string(out), want) {
				t.Errorf("%s with %s: installs %q (%v), want %s", template, version, out, err, want)
			}
		}
	}
}
