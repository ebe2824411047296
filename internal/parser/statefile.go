package parser

import (
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// StateFile has the deployments of a file {environment}.json, for an import. A node may have written the file, or it is
// from a backup or made by hand.
type StateFile struct {
	Environment    string
	DeployedCommit string
	// Deployments are those of currentDeployment, lastSuccessfulDeployment and history, each id once, the newest first.
	Deployments []StateDeployment
}

// StateDeployment is one record of a state file. Times are zero where the file has none.
type StateDeployment struct {
	ID, Commit, Branch, Author, Message, State string
	InitiatedBy, ErrorMessage                  string
	StartedAt, CompletedAt                     time.Time
}

// deploymentStates returns the states that a record may have, as files spell them.
func deploymentStates() []string {
	return []string{"Pending", "AwaitingApproval", "Applying", "Completed", "Failed", "RolledBack", "Superseded"}
}

// stateFileNames returns the properties of a state file.
func stateFileNames() []string {
	return []string{
		"environment", "currentDeployment", "lastSuccessfulDeployment", "deployedCommit", "latestCommit",
		"health", "healthMessage", "syncStatus", "lastUpdated", "history",
	}
}

// ParseStateFile reads a state file and returns all problems at once. If one of them is an Error, the result must not
// be used.
func ParseStateFile(file File) (StateFile, []model.Problem) {
	found := problems{dialect: model.NewestDialect}
	p := stateFileParser{known: map[string]int{}}
	if doc, ok := load(nil, file, &found); ok {
		p.file(doc.root())
	}
	slices.SortStableFunc(p.parsed.Deployments, func(a, b StateDeployment) int {
		if c := b.StartedAt.Compare(a.StartedAt); c != 0 {
			return c
		}
		return strings.Compare(b.ID, a.ID)
	})
	return p.parsed, found.sorted()
}

// stateFileParser is the state of one ParseStateFile.
type stateFileParser struct {
	parsed StateFile
	known  map[string]int // index in parsed.Deployments, by id
}

func (p *stateFileParser) file(root value) {
	root.require("environment")
	for name, v := range root.members() {
		switch string(name) {
		case "environment":
			p.parsed.Environment = v.text()
			if p.parsed.Environment == "" && v.kind() == kindString {
				v.fail(model.CodeInvalid, "must name the environment")
			}
		case "deployedCommit":
			p.parsed.DeployedCommit = commitOf(v)
		}
	}
	for name, v := range root.members() {
		switch string(name) {
		case "currentDeployment", "lastSuccessfulDeployment":
			if v.kind() != kindNull {
				p.deployment(v)
			}
		case "history":
			if v.kind() == kindNull {
				continue
			}
			for d := range v.elements() {
				p.deployment(d)
			}
		default:
			if !slices.Contains(stateFileNames(), string(name)) {
				v.keep(nil, stateFileNames())
			}
		}
	}
}

// deployment adds a record, unless there is one with the same id already.
func (p *stateFileParser) deployment(v value) {
	d := StateDeployment{}
	unfinished := ""
	v.require("id", "commit", "state")
	for name, m := range v.members() {
		switch string(name) {
		case "id":
			d.ID = p.id(m)
		case "environment":
			if text := m.text(); text != "" && text != p.parsed.Environment {
				m.fail(model.CodeInvalid, "is %s, the file is of %s", excerpt.Quote(text), excerpt.Quote(p.parsed.Environment))
			}
		case "commit":
			d.Commit = deployedOf(m)
		case "state":
			if m.kind() == kindString && unended(m.text()) {
				d.State = "Failed"
				unfinished = "it was " + m.text() + " when the file was written"
				continue
			}
			d.State = stateOf(m)
		case "startedAt":
			d.StartedAt = momentOf(m)
		case "completedAt":
			d.CompletedAt = momentOf(m)
		default:
			if target := d.words()[string(name)]; target != nil && m.kind() != kindNull {
				*target = m.text()
			}
		}
	}
	if d.ErrorMessage == "" {
		d.ErrorMessage = unfinished
	}
	if _, twice := p.known[d.ID]; d.ID == "" || twice {
		return
	}
	p.known[d.ID] = len(p.parsed.Deployments)
	p.parsed.Deployments = append(p.parsed.Deployments, d)
}

// words returns the fields that are read without a check.
func (d *StateDeployment) words() map[string]*string {
	return map[string]*string{
		"branch": &d.Branch, "author": &d.Author, "message": &d.Message,
		"initiatedBy": &d.InitiatedBy, "errorMessage": &d.ErrorMessage,
	}
}

func (p *stateFileParser) id(v value) string {
	text := v.text()
	if v.kind() == kindString && (!strings.HasPrefix(text, p.parsed.Environment+"-") || !plainID(text)) {
		v.fail(model.CodeInvalid, "%s is not a deployment of %s: its id looks like %s-20251023-143022",
			excerpt.Quote(text), excerpt.Quote(p.parsed.Environment), p.parsed.Environment)
	}
	return text
}

// plainID reports whether an id can be a file's name.
func plainID(id string) bool {
	return id != "" && len(id) <= 128 && strings.IndexFunc(id, func(r rune) bool {
		return r > 0x7e || !(isLetter(byte(r)) || isDigit(byte(r)) || strings.ContainsRune("._-", r))
	}) < 0
}

// commitOf returns the id of a commit, which may be shortened, or "".
func commitOf(v value) string {
	if v.kind() == kindNull {
		return ""
	}
	written := v.text()
	if written == "" {
		return ""
	}
	text := strings.ToLower(written)
	hexadecimal := strings.Trim(text, "0123456789abcdef") == ""
	if len(text) < 7 || len(text) > 64 || !hexadecimal {
		v.fail(model.CodeInvalid, "%s is not a commit: give 7 to 64 hexadecimal digits, as `git rev-parse HEAD` prints them", excerpt.Quote(written))
		return ""
	}
	return text
}

// deployedOf returns the commit of a deployment, and reports a missing one.
func deployedOf(v value) string {
	if v.kind() == kindNull || (v.kind() == kindString && v.text() == "") {
		v.fail(model.CodeInvalid, "names no commit: give the one that was deployed, as `git rev-parse` prints it")
		return ""
	}
	return commitOf(v)
}

// unended reports whether a state is one of Honua.Server's for a deployment that is under way, such as Validating or
// BackingUp. This program does not have these states.
func unended(state string) bool {
	return strings.Contains(strings.ToLower(state), "ing") && model.Spelled(state, deploymentStates()) == ""
}

func stateOf(v value) string {
	text := v.text()
	state := model.Spelled(text, deploymentStates())
	if state == "" && v.kind() == kindString {
		v.fail(model.CodeUnknownValue, "unknown state %s (known: %s)%s",
			excerpt.Quote(text), strings.Join(deploymentStates(), ", "), spelling.Suggest(text, deploymentStates()))
	}
	return state
}

// momentOf returns a time that is written in RFC 3339, or zero.
func momentOf(v value) time.Time {
	if v.kind() == kindNull {
		return time.Time{}
	}
	text := v.text()
	at, err := time.Parse(time.RFC3339, text)
	if err != nil && v.kind() == kindString {
		v.fail(model.CodeInvalid, "%s is not a time: write it like 2025-10-23T14:30:22Z", excerpt.Quote(text))
	}
	return at
}
