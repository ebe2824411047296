package cluster

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/view"
)

// confirmSettings shows the changes and asks, if the cluster loses something by them.
func confirmSettings(s *cli.Session, changes []view.SettingChange, lost []string) error {
	if len(lost) == 0 {
		return nil
	}
	if err := changeTable(s.Err, changes); err != nil {
		return err
	}
	var question strings.Builder
	for _, line := range lost {
		question.WriteString(terminal.Sanitize(line) + "\n")
	}
	return s.Confirm(question.String() + "Apply these settings?")
}

// losses describes the environments that new settings retire, and the controls that they weaken.
func losses(before, after view.GitOps, now time.Time) (lost []string) {
	for _, name := range slices.Sorted(maps.Keys(before.Environments)) {
		next, kept := after.Environments[name]
		if !kept {
			lost = append(lost, name+" is retired: it gets no more deployments, and is served until you run honua environment remove "+name)
			continue
		}
		if before.Environments[name].Tag != "" && next.Tag == "" {
			lost = append(lost, name+" no longer waits for a tag")
		}
		if weakensVerification(before.Verifications[name], after.Verifications[name]) {
			lost = append(lost, name+" checks fewer signatures")
		}
		if how := planning.TextWeakening(before.DeploymentPolicies[name], after.DeploymentPolicies[name], now.UnixMilli()); how != "" {
			lost = append(lost, "the new policy of "+name+" "+how)
		}
	}
	identities := map[string]string{}
	for author, identity := range after.Identities {
		identities[strings.ToLower(author)] = identity
	}
	for _, author := range slices.Sorted(maps.Keys(before.Identities)) {
		if identity := before.Identities[author]; !strings.EqualFold(identity, identities[author]) {
			lost = append(lost, identity+" can approve the commits of "+author)
		}
	}
	return lost
}

func weakensVerification(before, after view.Verification) bool {
	strictness := func(v view.Verification) int { return slices.Index([]string{"warn", "required"}, v.Mode) }
	fewerCommits := before.Mode != "none" && before.Commits == "all" && after.Commits != "all"
	return strictness(after) < strictness(before) || fewerCommits
}
