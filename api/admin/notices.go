package admin

import (
	"bytes"
	"fmt"
	"iter"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config/sharedsettings"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// notices lists the problems of a member, each with the remedy.
func (v serverView) notices() []string {
	problems, reachable := v.problems()
	if !reachable {
		return findingTexts(problems)
	}
	return append(findingTexts(problems), v.behind()...)
}

func findingTexts(findings []health.Finding) []string {
	var texts []string
	for _, f := range findings {
		texts = append(texts, f.String())
	}
	return texts
}

// problems lists what is wrong with the member itself. Unless it is reachable, it is unknown what it serves.
func (v serverView) problems() (found []health.Finding, reachable bool) {
	report := func(f health.Finding) { found = append(found, f) }
	if v.member.ID == v.status.NodeID && v.status.Halted != nil {
		report(health.Halted.With(v.status.Halted))
	}
	if absence, absent := v.absence(); absent {
		return append(found, absence), false
	}
	switch {
	case v.queried && v.response == nil:
		report(v.noResponseFinding())
	case v.disk().Hangs():
		found = append(found, v.disk().Findings()...)
	case !v.node.Available:
		report(health.Finding{
			Code: health.NodeProblem.Code, Message: fmt.Sprintf("unavailable since %s although it answers", v.since()),
			Remedy: "look at its log messages, and check whether the leader reaches " + v.member.RaftAddress + " and " + v.node.GRPCAddress +
				"; until then it takes no part in deployments",
		})
	}
	keys, known := v.ownFile()
	switch {
	case v.state.Meta().SettingsRevision > 0:
		pending, unapplied := sharedsettings.OpenKeys(v.state, v.member.ID)
		if len(pending) > 0 {
			report(health.SettingsDiffer.With(quantity.List(pending, shownKeys)))
		}
		if len(unapplied) > 0 {
			report(health.SettingsNotApplied.With(quantity.List(unapplied, shownKeys)))
		}
	case v.followed() || (known && len(keys) == 0):
	case known:
		report(health.SettingsDiffer.With(quantity.List(keys, shownKeys)))
	default:
		report(health.SettingsDiffer.With("one or more keys"))
	}
	if a := v.response; a != nil && a.GetStateHashIndex() == v.state.Index() {
		if own := v.state.Hash(); !bytes.Equal(a.GetStateHash(), own[:]) {
			report(health.StateDiffers.With(v.status.NodeID, v.state.Index()))
		}
	}
	return append(found, attention.FreeText(health.NodeProblem, v.differs)...), true
}

// absence returns why the member takes no part in the cluster, and false if it may.
func (v serverView) absence() (health.Finding, bool) {
	incarnation := v.response.GetIncarnation()
	switch {
	case v.degraded != "":
		return health.DiskNotWritable.With(string(v.degraded)), true
	case v.node == nil:
		return v.neverSeen(), true
	case incarnation != "" && incarnation != v.node.Incarnation:
		return health.Finding{
			Code: health.NodeProblem.Code, Message: "answers with another data directory than the one on record",
			Remedy: "it has nothing of the cluster until a leader admits it again",
		}, true
	case v.queried && v.response == nil && !v.node.Available:
		return v.noResponseFinding(), true
	}
	return health.Finding{}, false
}

// disk returns what the member reports of its disk.
func (v serverView) disk() health.Disk {
	return health.Disk{
		Fsync:   time.Duration(v.response.GetFsyncMs()) * time.Millisecond,
		Writing: time.Duration(v.response.GetPendingWriteMs()) * time.Millisecond,
	}
}

func (v serverView) since() string { return time.UnixMilli(v.node.Since).UTC().Format(time.RFC3339) }

// neverSeen describes a member without a record. Without a quorum no node can be removed, and a node that
// started without a quorum has not read its log yet, so it knows no records.
func (v serverView) neverSeen() health.Finding {
	switch {
	case v.status.HasQuorum:
		return health.Finding{
			Code: health.NodeDown.Code, Message: "is in the raft configuration but was never seen",
			Remedy: fmt.Sprintf("start it, or remove it with `honua cluster remove %s`", v.member.ID),
		}
	case v.member.ID == v.status.NodeID:
		return health.Finding{Code: health.NodeStarting.Code, Message: "runs, and reads its Raft log when there is a leader"}
	default:
		return health.Finding{
			Code:    health.NodeProblem.Code,
			Message: fmt.Sprintf("is not known to %s, which reads its Raft log when there is a leader", v.status.NodeID),
			Remedy:  "start it, if it does not run",
		}
	}
}

// served yields each environment that the member should serve, together with the member's last report for that environment.
func (v serverView) served() iter.Seq2[*fsm.Environment, fsm.Served] {
	return func(yield func(*fsm.Environment, fsm.Served) bool) {
		for e := range v.state.Environments() {
			if e.Active == nil || e.Retired {
				continue
			}
			served, _ := v.node.Serving(e.Name)
			if !yield(e, served) {
				return
			}
		}
	}
}

// isActive reports whether a node serves the active version of an environment.
func isActive(served fsm.Served, e *fsm.Environment) bool {
	return served.Digest != "" && !nodecondition.Behind(served.Epoch, served.Index, e.Active)
}

// behind names the environments that the node should serve and does not.
func (v serverView) behind() []string {
	var found []string
	for e, served := range v.served() {
		switch {
		case served.Digest == "":
			found = append(found, fmt.Sprintf("serves nothing of %s yet", e.Name))
		case !isActive(served, e):
			found = append(found, fmt.Sprintf("serves activation %d of %s, the newest is %d", served.Index, e.Name, e.Active.Index))
		case !served.Healthy && v.hidden[e.Name]:
			found = append(found, e.Name+": people with a role there see what is wrong")
		case !served.Healthy:
			found = append(found, fmt.Sprintf("%s: %s", e.Name, served.Message))
		}
	}
	return found
}

// ownFile returns the keys in which the node's settings file differs from the settings in effect. known is false if the
// node was not queried.
func (v serverView) ownFile() (keys []string, known bool) {
	file := &pb.SettingsValue{}
	if encoded := v.response.GetSettings(); len(encoded) == 0 || proto.Unmarshal(encoded, file) != nil {
		return nil, false
	}
	return DifferingSettings(v.state.Settings(), file), true
}

// followed reports whether the node's file is the one that was followed or overruled last.
func (v serverView) followed() bool {
	settings := v.state.Settings()
	recorded := v.node.SettingsDigest
	return settings == nil || settings.FileDigest == "" || recorded == "" || recorded == settings.FileDigest
}

// overruled returns the keys in which an admin has overruled the node's file.
// This is no fault of the node, but the next change of the file would also undo
// what the admin decided. That ends once files are followed key by key.
func (v serverView) overruled() []string {
	if v.state.Meta().SettingsRevision > 0 {
		return nil
	}
	if keys, known := v.ownFile(); known && v.node != nil && v.followed() {
		return keys
	}
	return nil
}
