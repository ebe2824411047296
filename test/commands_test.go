package test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// typist is the test that types the commands with a mark.
type typist struct{ file, test string }

// typists returns the typist of each mark. The mark stands after "console" at the beginning of a block. A typist
// types every block with its mark, in all pages.
func typists() map[string]typist {
	return map[string]typist{
		"development": {"test/acceptance/docs_test.go", "TestCommandsOfTheDocs"},
		"production":  {"test/acceptance/docs_production_test.go", "TestProductionCommandsOfTheDocs"},
		"repository":  {"test/acceptance/docs_production_test.go", "TestRepositoryCommandsOfTheDocs"},

		"staging":       {"test/acceptance/docs_staging_test.go", "TestDocumentedStaging"},
		"tests":         {"test/acceptance/docs_gate_tests_test.go", "TestDocumentedTestsAtAGate"},
		"notifications": {"test/acceptance/docs_notifications_test.go", "TestDocumentedNotifications"},
		"export":        {"test/acceptance/docs_plans_test.go", "TestDocumentedBrokenExport"},
		"diff":          {"test/acceptance/docs_plans_test.go", "TestDocumentedDiff"},
		"recipes":       {"test/acceptance/docs_recipes_test.go", "TestDocumentedRecipes"},
		"private":       {"test/acceptance/docs_plans_test.go", "TestDocumentedPrivateLayer"},

		"recover": {"test/recovery/recover_test.go", "TestRecoverALostMajority"},
		"repair":  {"test/recovery/recover_test.go", "TestRecoverALostMajority"},
		"stopped": {"test/recovery/recover_test.go", "TestRecoverALostMajority"},
		"skip":    {"test/recovery/docs_test.go", "TestSkipAnEntryThatHaltsEveryNode"},
		"rolling": {"test/recovery/script_test.go", "TestDocumentedRollingRestarts"},
		"backups": {"test/recovery/backup_docs_test.go", "TestDocumentedBackupsSurviveAHostThatIsDown"},
		"replica": {"test/recovery/replicas_test.go", "TestDocumentedReplica"},

		"check":       {"test/security/docs_test.go", "TestDocumentedCluster"},
		"gossip":      {"test/security/docs_test.go", "TestDocumentedCluster"},
		"token":       {"test/security/docs_test.go", "TestDocumentedCluster"},
		"admin-token": {"test/security/docs_test.go", "TestDocumentedCluster"},

		"undo-upgrade": {"test/recovery/repair_restarts_test.go", "TestFailedUpgradeIsUndone"},

		"release": {"test/supply/release_test.go", "TestDocumentedTags"},

		"kubernetes secrets": {"deploy/kubernetes/checks/docs_test.go", "TestDocumentedSecrets"},

		// These need root, and more programs than Go and git.
		"dev":        {"test/system/docs_test.go", "TestDocumentedFirstMinute"},
		"break":      {"test/system/docs_break_test.go", "TestDocumentedFaults"},
		"grpcurl":    {"test/system/docs_break_test.go", "TestDocumentedFaults"},
		"own":        {"test/system/docs_test.go", "TestDocumentedOwnFile"},
		"logs":       {"test/system/docs_runbook_test.go", "TestDocumentedLogQueries"},
		"bot":        {"test/system/release_bot_test.go", "TestReleaseBot"},
		"mapserver":  {"test/system/docs_runbook_test.go", "TestDocumentedMapServer"},
		"proxy":      {"test/browser/proxy_test.go", "TestBehindAProxy"},
		"publish":    {"test/system/publish_test.go", "TestDocumentedPublishing"},
		"table":      {"test/system/publish_test.go", "TestDocumentedTableBecomesALayer"},
		"copy":       {"test/system/docs_copy_test.go", "TestDocumentedCopies"},
		"tutorial":   {"test/system/docs_test.go", "TestTutorial"},
		"postgis":    {"test/system/docs_test.go", "TestDocumentedDatabase"},
		"capture":    {"test/system/docs_test.go", "TestDocumentedDatabase"},
		"source":     {"test/system/docs_test.go", "TestDocumentedOperations"},
		"server":     {"test/system/docs_test.go", "TestDocumentedOperations"},
		"webhook":    {"test/system/docs_test.go", "TestDocumentedOperations"},
		"signatures": {"test/system/docs_test.go", "TestDocumentedOperations"},
	}
}

// parsed returns the commands that no test types, by the reason. Their blocks have the mark "parsed".
func parsed() map[string][]string {
	return map[string][]string{
		"it is what the tests are, or longer": {
			"make test", "make drill", "make test-race", "make test-long", ".ci/run", "make ci", "make lint",
			"make sim", "SEEDS=100000 FROM=200000 make sim", "make sim TAGS=honua_next_format", "make losses", "LOSSES=250 FROM=1000 make losses",
		},
		"it takes minutes to hours on a machine of its own": {
			"make mutants PACKAGES='./fsm ./internal/change/policy'", "make mutants PACKAGES=./fsm CHECKS=approval.go", "make mutants",
			"make bench", "make bench BENCH_FLAGS='-run gooddisks -n 20'",
			"make bench-compare BASE=/tmp/before/results.txt",
			"make chaos", "make chaos CHAOS_FLAGS='--minutes 2 --seed 7 --nodes 5 --faults kill,partition,power'", "make soak SOAK_MINUTES=180", "make chaos-planted",
		},
		"it needs an issuer and a browser; test/acceptance/login_test.go signs in at one of its own": {
			"honua login node1,node2,node3 --ca ca.pem --name production", "honua context use staging", "honua whoami",
		},
		"it needs a history of loads; test/system/captures types the same for its own tables": {
			`honua capture rollback cities -e development --reason "wrong year"`,
			`honua capture erase owners -e production --where "owner_no = 17" --reason "request of 12 March"`,
		},
		"it needs a public DNS name and a public CA": {
			"ssh -t 10.0.0.1 'sudo apt-get update && sudo apt-get install nginx python3-certbot-nginx'",
			`ssh -t 10.0.0.1 'sudo certbot certonly --nginx -d maps.example.org --deploy-hook "systemctl reload nginx"'`,
		},
		"README.md has it too, where it is typed": {"make run", "make build"},
		"the program comes from an archive; other tests type the same": {
			"./honua cluster snapshot inspect before-the-upgrade.snap", "./honua config check appsettings.Production.json",
			"./honua validate honua-config -e production",
		},
		"images come from a registry; make test-docker types the same with images of its own": {
			"export HONUA_REPOSITORY=https://github.com/your-org/honua-config.git",
			"docker-compose -f deploy/docker/docker-compose.gitops.yml up -d --build",
		},
		"the hash is that of a file in somebody's cluster; test/recovery removes one of its own": {
			"honua data list", `honua data remove 05c4003cc8cfea672cf3082465b3f2c4c898b2aa8dfba5135c8be291c4458b49 --reason "personal data"`,
		},
		"it needs an installation of Honua.Server; test/scripts/migrate.txtar looks at one of its own": {
			"sudo systemctl stop honua", "sudo install -d /root/honua-before && sudo cp -a /etc/honua /var/honua /root/honua-before", "honua config check --migrate /etc/honua",
			"sudo honua environment import /var/honua/deployments/production.json.kept-1",
		},
	}
}

var (
	remark    = regexp.MustCompile(`\s+#.*$`)
	goingOn   = regexp.MustCompile(`\s*\\\n\s*`)
	languages = []string{"", "console", "go", "json", "mermaid", "sql", "text", "yaml"}
)

// Every block of a page is fenced and names its language. If it holds commands, its mark says which test types them.
func TestEveryBlockHasATypist(t *testing.T) {
	known := typists()
	for _, block := range pages.All(t) {
		mark, console := block.Console()
		language, _, _ := strings.Cut(block.Info, " ")
		_, typed := known[mark]
		switch {
		case block.Indented || language == "" || !slices.Contains(languages, language):
			t.Errorf("%s: put the block between ```LANGUAGE and ```, with one of %v; commands are in ```console MARK", block.Place(), languages[1:])
		case !console && strings.Contains("\n"+block.Text, "\n$ "):
			t.Errorf("%s: commands are in ```console MARK", block.Place())
		case console && len(block.Commands()) == 0:
			t.Errorf("%s: no line begins with a prompt", block.Place())
		case console && mark != "parsed" && !typed && !typedByScript(t, mark):
			t.Errorf("%s: nothing types what is marked %q: have a test do it, and name it in typists", block.Place(), mark)
		}
	}
}

// typedByScript reports whether a script types what has this mark. The first word of the mark is its folder, in deploy or here.
func typedByScript(t *testing.T, mark string) bool {
	t.Helper()
	folder, _, _ := strings.Cut(mark, " ")
	typed := regexp.MustCompile(`(?m)\b(run|documented)\b.*[ ']` + regexp.QuoteMeta(mark) + `\b`)
	return slices.ContainsFunc([]string{"../deploy", "."}, func(parent string) bool {
		main, _ := filepath.Glob(filepath.Join(parent, folder, "test.sh"))
		parts, _ := filepath.Glob(filepath.Join(parent, folder, "testing", "*.sh")) // which test.sh sources
		return slices.ContainsFunc(append(main, parts...), func(script string) bool { return typed.MatchString(source(t, script)) })
	})
}

// Every test that is named as a typist exists, and each mark is used.
func TestTypistsAreThere(t *testing.T) {
	for mark, by := range typists() {
		if !strings.Contains(source(t, filepath.Join("..", by.file)), "func "+by.test+"(") {
			t.Errorf("%s, which types %q, is not in %s", by.test, mark, by.file)
		}
		pages.Marked(t, mark)
	}
}

// Every command that no test types is listed in parsed with a reason, and every listed command is in a page. The make
// targets, variables, flags and files that these commands name exist.
func TestCommandsThatAreOnlyParsed(t *testing.T) {
	left := map[string]string{}
	for why, commands := range parsed() {
		for _, command := range commands {
			left[command] = why
		}
	}
	listed := maps.Clone(left)
	for _, block := range pages.Marked(t, "parsed") {
		for _, command := range block.Commands() {
			command = goingOn.ReplaceAllString(remark.ReplaceAllString(command, ""), " ")
			if listed[command] == "" {
				t.Errorf("%s: nothing types %q: have a test do it, or give a reason in parsed", block.Place(), command)
			}
			delete(left, command)
			checkNames(t, block, command)
		}
	}
	for command, why := range left {
		t.Errorf("no page has %q, which is on the list because %s", command, why)
	}
}

var (
	madeTarget   = regexp.MustCompile(`\bmake ([a-z-]+)`)
	madeVariable = regexp.MustCompile(`\b([A-Z_]+)=`)
	madeFlag     = regexp.MustCompile(`[ '=]-{1,2}([a-z]+)`)
	ownFile      = regexp.MustCompile(`(?:^| )((?:deploy/|\.ci/)\S+)`)
)

// flagsOf returns the folder of the program that gets the flags in a variable.
func flagsOf(variable string) string {
	return map[string]string{"BENCH_FLAGS": "../test/bench", "CHAOS_FLAGS": "../test/chaos/cmd/honua-chaos"}[variable]
}

func checkNames(t *testing.T, block pages.Block, command string) {
	t.Helper()
	makefile := source(t, "../Makefile")
	for _, m := range ownFile.FindAllStringSubmatch(command, -1) {
		if _, err := os.Stat(filepath.Join("..", m[1])); err != nil {
			t.Errorf("%s: %v", block.Place(), err)
		}
	}
	target := madeTarget.FindStringSubmatch(command)
	if target == nil {
		return
	}
	if !strings.Contains(makefile, "\n"+target[1]+":") {
		t.Errorf("%s: make has no target %s", block.Place(), target[1])
	}
	for _, m := range madeVariable.FindAllStringSubmatch(command, -1) {
		if !strings.Contains(makefile, "$("+m[1]+")") {
			t.Errorf("%s: make does not know %s", block.Place(), m[1])
		}
		if dir := flagsOf(m[1]); dir != "" {
			checkFlags(t, block, command, dir)
		}
	}
}

// checkFlags looks for the names of flags in the sources of the program.
func checkFlags(t *testing.T, block pages.Block, command, dir string) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatal(dir, files, err)
	}
	program := ""
	for _, file := range files {
		program += source(t, file)
	}
	for _, m := range madeFlag.FindAllStringSubmatch(command, -1) {
		if !strings.Contains(program, `"`+m[1]+`"`) {
			t.Errorf("%s: %s has no flag %s", block.Place(), dir, m[1])
		}
	}
}

func source(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}
