package admin

import (
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// addContributions adds who contributed to a deployment. If the policy forbids contributors to approve, it also marks
// those who match no known identity, because their approval would count.
func addContributions(m *pb.Deployment, state *fsm.State, d *fsm.Deployment) {
	for _, c := range d.Contributors {
		m.Contributions = append(m.Contributions, &pb.Contribution{Name: c.Name, Email: c.Email, Role: c.Role, Commit: c.Commit})
	}
	if d.State != fsm.AwaitingApproval || !d.ForbidsAuthors() || state.Settings() == nil {
		return
	}
	unidentified := map[string][]*pb.Contribution{}
	for _, c := range m.GetContributions() {
		identities := state.Settings().Identities
		if identities[strings.ToLower(c.GetEmail())] == "" && identities[strings.ToLower(c.GetName())] == "" {
			key := strings.ToLower(c.GetName()) + "\x00" + strings.ToLower(c.GetEmail())
			unidentified[key] = append(unidentified[key], c)
		}
	}
	recognize := func(identity string) {
		for key := range unidentified {
			name, email, _ := strings.Cut(key, "\x00")
			if known := strings.ToLower(identity); known != "" && (known == name || known == email) {
				delete(unidentified, key)
			}
		}
	}
	for token := range state.Tokens() {
		recognize(token.Identity)
	}
	for record := range state.AuditBack(state.Meta().AuditSequence + 1) {
		if len(unidentified) == 0 {
			return
		}
		recognize(record.Actor)
	}
	for _, contributions := range unidentified {
		for _, c := range contributions {
			c.Unidentified = true
		}
	}
}
