package admin

import (
	"bytes"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// SettingsNotice begins the notice about a node whose settings file differs from what is in force. It ends when the node is
// restarted with the file that a majority has, so it is no reason against a restart.
const SettingsNotice = "its settings file differs from what is in force"

// notices lists the problems of a member, each with the remedy.
func (v serverView) notices() []string {
	var found []string
	add := func(format string, args ...any) { found = append(found, fmt.Sprintf(format, args...)) }
	if v.member.ID == v.status.NodeID && v.status.Halted != nil {
		add("halted, it applies nothing any more: %v", v.status.Halted)
	}
	if v.aside != "" {
		return append(found, fmt.Sprintf("serves what it has, and takes no part in the cluster: %s; make room, or repair the disk: it then takes part again by itself", v.aside))
	}
	n := v.node
	if n == nil {
		return append(found, v.neverSeen())
	}
	if other := v.answer.GetIncarnation(); other != "" && other != n.Incarnation {
		return append(found, "answers with another data directory than the one on record: it has nothing of the cluster until a leader admits it again")
	}
	since := time.UnixMilli(n.Since).UTC().Format(time.RFC3339)
	switch {
	case v.asked && v.answer == nil && n.Available:
		add("did not answer %s within %s: start it, or look at its log messages; %s has to be reachable", v.status.NodeID, inspectionTime, n.GRPCAddress)
	case v.asked && v.answer == nil:
		// Without an answer it is unknown what the node serves, and one line with a remedy is enough.
		remedy := "start it, or look at its log messages"
		if v.status.HasQuorum { // without a quorum no node can be removed
			remedy += "; if it never comes back: honua cluster remove " + v.member.ID
		}
		add("did not answer %s, and has been unavailable since %s: %s", v.status.NodeID, since, remedy)
		return found
	case !n.Available:
		add("unavailable since %s although it answers: look at its log messages, and check whether the leader reaches %s; until then it takes no part in deployments",
			since, v.member.RaftAddress)
	}
	keys, known := v.ownFile()
	switch {
	case v.followed() || (known && len(keys) == 0):
	case known:
		add("%s in %s: make the files equal and restart it", SettingsNotice, someOf(keys))
	default:
		add("%s: make the files equal and restart it", SettingsNotice)
	}
	if a := v.answer; a != nil && a.GetStateHashIndex() == v.state.Index() {
		if own := v.state.Hash(); !bytes.Equal(a.GetStateHash(), own[:]) {
			add("its state differs from that of %s at index %d: stop the one that differs from the others and wipe its data directory",
				v.status.NodeID, v.state.Index())
		}
	}
	return append(append(found, v.differs...), v.behind()...)
}

// neverSeen returns the remedy for a member without a record. Without a quorum no node can be removed, and a node that
// started without a quorum has not read its log yet, so it knows no records.
func (v serverView) neverSeen() string {
	switch {
	case v.status.HasQuorum:
		return fmt.Sprintf("is in the raft configuration but was never seen: start it, or remove it with `honua cluster remove %s`", v.member.ID)
	case v.member.ID == v.status.NodeID:
		return "runs, and reads its Raft log when there is a leader"
	default:
		return fmt.Sprintf("is not known to %s, which reads its Raft log when there is a leader: start it, if it does not run", v.status.NodeID)
	}
}

// behind names the environments that the node should serve and does not.
func (v serverView) behind() []string {
	var found []string
	for e := range v.state.Environments() {
		if e.Active == nil || e.Retired {
			continue
		}
		served, ok := v.node.Serving(e.Name)
		switch {
		case !ok || served.Digest == "":
			found = append(found, fmt.Sprintf("serves nothing of %s yet", e.Name))
		case served.Epoch < e.Active.Epoch || served.Index < e.Active.Index:
			found = append(found, fmt.Sprintf("serves activation %d of %s, the newest is %d", served.Index, e.Name, e.Active.Index))
		case !served.Healthy && v.hidden[e.Name]:
			found = append(found, e.Name+": people with a role there see what is wrong")
		case !served.Healthy:
			found = append(found, fmt.Sprintf("%s: %s", e.Name, served.Message))
		}
	}
	return found
}

// ownFile returns the keys in which the node's settings file differs from what
// is in force. known is false if the node was not asked.
func (v serverView) ownFile() (keys []string, known bool) {
	file := &pb.SettingsValue{}
	if encoded := v.answer.GetSettings(); len(encoded) == 0 || proto.Unmarshal(encoded, file) != nil {
		return nil, false
	}
	return DifferingSettings(v.state.Settings(), file), true
}

// followed reports whether the node's file is the one that was followed or overruled last.
func (v serverView) followed() bool {
	settings, recorded := v.state.Settings(), v.node.SettingsDigest
	return settings == nil || settings.FileDigest == "" || recorded == "" || recorded == settings.FileDigest
}

// overruled returns the keys in which an admin has overruled the node's file.
// This is no fault of the node, but the next change of the file would also undo
// what the admin decided.
func (v serverView) overruled() []string {
	if keys, known := v.ownFile(); known && v.node != nil && v.followed() {
		return keys
	}
	return nil
}
