package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// importedOrdinals is how many ordinals lie before those that a cluster assigns: imported records are older than
	// everything that it did itself.
	importedOrdinals = 1 << 20
	// maxImport is how many records one command may carry, maxImportText how many bytes each of their strings may have.
	maxImport     = 500
	maxImportText = 4096
)

var (
	isImportedID     = matcher(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)
	isImportedCommit = matcher(`^[0-9a-f]{7,64}$`)
)

// Importer is named as the initiator of every imported record. The initiator
// that the file names is in the record's history.
const Importer = "import"

// importHistory records deployments of another server. They are history only:
// an imported record has no version, no approvals and no activation, and can
// neither be retried nor rolled back to. Records with a known id stay as they
// are, so that an import can be repeated.
func (c *change) importHistory(command *pb.ImportHistory) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	if len(command.GetDeployments()) > maxImport {
		return Result{}, refuse(ClassInvalid, CodeTooMany, "%d records: at most %d can be imported at once", len(command.GetDeployments()), maxImport)
	}
	for i, given := range command.GetDeployments() {
		if err := checkImported(env.Name, given); err != nil {
			return Result{}, refuse(ClassInvalid, CodeBadRecord, "deployments[%d].%v", i, err)
		}
	}
	imported := c.addImported(env, command)
	c.audit("environment.import", env.Name, env.Name, "", "source="+c.text().quote(command.GetSource())+
		" sha256="+command.GetSourceDigest()+" deployed_commit="+command.GetDeployedCommit()+
		" records="+strconv.Itoa(imported))
	c.retain(env)
	c.touch(env)
	r := result(env, "")
	r.Value = uint64(imported)
	return r, nil
}

// addImported adds the new records, as many as the history limit allows beside the
// existing ones, and returns their number.
func (c *change) addImported(env *Environment, command *pb.ImportHistory) int {
	oldest := uint64(importedOrdinals) + 1
	have := 0
	for d := range c.deployments.by(byAge).all(env.Name + "\x00") {
		oldest = min(oldest, d.Ordinal)
		have++
	}
	room := min(c.meta.Settings.historyLimit()-have, int(oldest)-1)
	added := 0
	for _, given := range command.GetDeployments() {
		if added >= room {
			break
		}
		if c.deployments.get(given.GetId()) != nil {
			continue
		}
		added++
		d := c.imported(env, given, command.GetSource())
		d.Ordinal = oldest - uint64(added)
		c.deployments.put(d)
		c.audit("deployment.imported", env.Name, d.ID, d.State.String(), "commit="+d.Commit)
	}
	return added
}

// imported builds the record. A deployment that had not finished when the file was written is Failed, because it cannot
// continue here.
func (c *change) imported(env *Environment, m *pb.ImportedDeployment, source string) *Deployment {
	state := DeploymentState(m.GetState())
	problem := m.GetError()
	message := "imported by " + c.actor() + " from " + source + "; initiated by " + cmp.Or(m.GetInitiatedBy(), "nobody that it names")
	if !state.Terminal() {
		problem = "it was " + state.String() + " when it was imported"
		state = Failed
	}
	started := clampTime(m.GetStartedMs(), c.now())
	ended := max(clampTime(m.GetCompletedMs(), c.now()), started)
	d := &Deployment{
		ID: m.GetId(), Environment: env.Name, Commit: m.GetCommit(), Branch: m.GetBranch(),
		Author: m.GetAuthor(), Message: m.GetMessage(), State: state, Health: healthOf(state), InitiatedBy: Importer,
		Created: started, Started: started, Updated: ended, CompletedAt: ended, Imported: true,
		History: []Transition{{To: state, At: ended, Message: message}},
	}
	if state == Failed || state == RolledBack {
		d.Error = problem
		d.ReasonCode = "imported"
	}
	return d
}

// clampTime limits a time to the range from 0 to now, in Unix milliseconds.
func clampTime(ms, now int64) int64 { return min(max(ms, 0), now) }

// checkImported says what is wrong with a record, beginning with its field.
func checkImported(environment string, m *pb.ImportedDeployment) error {
	switch {
	case !isImportedID(m.GetId()) || !strings.HasPrefix(m.GetId(), environment+"-"):
		return fmt.Errorf("id: %q is no id of environment %q: it looks like %s-20251023-143022", m.GetId(), environment, environment)
	case !isImportedCommit(m.GetCommit()):
		return fmt.Errorf("commit: %q is no commit: 7 to 64 lower-case hexadecimal digits", m.GetCommit())
	case m.GetState() == uint32(StateNone) || m.GetState() > uint32(Superseded):
		return fmt.Errorf("state: %d is no state", m.GetState())
	}
	texts := []string{m.GetBranch(), m.GetAuthor(), m.GetMessage(), m.GetInitiatedBy(), m.GetError()}
	if i := slices.IndexFunc(texts, func(s string) bool { return len(s) > maxImportText }); i >= 0 {
		return fmt.Errorf("%s: has %d bytes, at most %d are kept", [...]string{"branch", "author", "message", "initiatedBy", "errorMessage"}[i], len(texts[i]), maxImportText)
	}
	return nil
}
