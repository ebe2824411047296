package defects

const (
	storageFolder   = "cluster/internal/storage/"
	transportFolder = "cluster/internal/transport/"
)

// ofReplication returns the defects that the leader losses have to find.
func ofReplication() []Defect {
	return []Defect{
		{
			// Raft talks to any process that answers at a node's address, as it does without the product's checks.
			Name: "take whoever answers", Breaks: []string{"I3", "I8", "I9", "I11", "I14", "I15"}, Losses: true,
			Edits: []Edit{
				{"cluster/internal/transport/handshake.go", "if peer.Node != id {", "if false {"},
				{"cluster/internal/peerconn/identity.go", "if to.Node != self.Node {", "if false {"},
			},
		},
		{
			// The new addresses of nodes that swapped them are never recorded.
			Name: "keep an address for the absent", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{"cluster/internal/membership/address.go", "		if m.listensAt(s.ID, address) {", "		if true {"}},
		},
		{
			Name: "go on with an old disk", Breaks: []string{"I15"}, Losses: true,
			Edits: []Edit{{"cluster/staledisk.go", "known.Term > own.Term || known.Index > own.Index {", "false {"}},
		},
		{
			Name: "let another cluster in", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{
				{"cluster/internal/peerconn/identity.go", `to.Cluster != "" && self.Cluster != "" && to.Cluster != self.Cluster`, "false"},
				{"cluster/identity.go", `own != "" && caller.Cluster != "" && caller.Cluster != own`, `own == "none"`},
			},
		},
		{
			Name: "yield to an abandoned recovery", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{{"cluster/timelines_fork.go", "if !known {\n\t\treturn false, false", "if !known || fork > 0 {\n\t\treturn false, false"}},
		},
		{
			// Nodes of the timeline before a recovery are treated as nodes of the recovered cluster.
			Name: "forget a recovery", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{{"cluster/internal/identity/lineage.go", "l.Recovery++\n\t\tl.RecoveryID = nextRecoveryID(l.RecoveryID, lastTerm)", "l.Start++"}},
		},
		{
			// A slow disk then also installs one snapshot again and again.
			Name: "install a late snapshot", Breaks: []string{"I36", "I14"}, Losses: true,
			Edits: []Edit{
				{storageFolder + "snapshot_boundary.go", "return inLog || index <= end, err", "return false && (inLog || index <= end), err"},
				{storageFolder + "snapshots.go", "before != nil && before.Index > s.meta.Index", "false"},
				{"cluster/internal/applier/applier.go", "state.Index() < applied {", "false {"},
			},
		},
		{
			Name: "receive a snapshot in the main loop", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{
				{transportFolder + "snapshot.go", "c.stream.cfg.Snapshots.Spool(from, args.Size)", "io.NopCloser(from), nil"},
				{transportFolder + "snapshot.go", "stallTimeout = 30 * time.Second", "stallTimeout = 150 * time.Second"}, // TCP's keepalive
			},
		},
		{
			Name: "advise the first name for a recovery", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{{"cluster/recover_rank.go", "cmp.Or(compareLogs(b, a), cmp.Compare(a.node, b.node))", "cmp.Compare(a.node, b.node)"}},
		},
		{
			Name: "recover on an older log", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{{"cluster/recover_check.go", "if best, ok := newer.best(); ok {", "if best, _ := newer.best(); false {"}},
		},
		{
			Name: "rank logs by their index", Breaks: []string{"I3"}, Losses: true,
			Edits: []Edit{{"cluster/recover_rank.go", "cmp.Compare(a.term, b.term), ", ""}},
		},
		{
			// A failed recovery then makes an outdated log the newest.
			Name: "begin the timeline first", Breaks: []string{"I3", "I14"}, Losses: true,
			Edits: []Edit{before("cluster/recover.go", "before, err := newestSnapshot(disk)", "if err := stored.BeginTimeline(0); err != nil { return err }")},
		},
		{
			Name: "go by the own list of voters", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{"cluster/peers.go", "if peer.Cluster == self.Cluster &&", "if false && peer.Cluster == self.Cluster &&"}},
		},
		{
			// A copy of the data directory then goes unnoticed if it is restored in place.
			Name: "claim the origin once", Breaks: []string{"I3", "I8"}, Losses: true,
			Edits: []Edit{
				{"cluster/staledisk.go", "if err != nil || !clock.Sleep(ctx, originDelay) {", "if true || err != nil || !clock.Sleep(ctx, originDelay) {"},
				{"cluster/stop.go", "if n.group.Enabled() {", "if false {"},
			},
		},
		{
			Name: "replay superseded entries", Breaks: []string{"I3", "I14"}, Losses: true,
			Edits: []Edit{
				{storageFolder + "snapshot_boundary.go", "var placeholders []*raft.Log", "var placeholders []*raft.Log; last = 0"},
				{storageFolder + "snapshot_boundary.go", "err := d.Log.DeleteRange(first, last); err", "err := d.Log.DeleteRange(first, end.index); err"},
				{storageFolder + "snapshot_boundary.go", "if hasNext && nextTerm < term {", "if hasNext && nextTerm < term && false {"},
			},
		},
		{
			Name: "keep no deleted snapshot", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{"cluster/internal/diskmon/monitor.go", "m.keepSnapshot(ctx)", ""}},
		},
		{
			Name: "count through a gap in the log", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{storageFolder + "log.go", "range []uint64{first, last}", "range []uint64{first}"}},
		},
		{
			Name: "need the older snapshot", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{storageFolder + "snapshots_verify.go", "s.bad[id] = true\n\t\tif !isOlder(id, newest) {", "s.bad[id] = true\n\t\tif true {"}},
		},
		{
			Name: "trust any witness of a copy", Breaks: []string{"I3", "I8", "I9", "I15"}, Losses: true,
			Edits: []Edit{{"cluster/node.go", "copied && disk.HasState", "copied && false"}},
		},
		{
			Name: "take the last snapshot for the newest", Breaks: []string{"I36"}, Losses: true,
			Edits: []Edit{{storageFolder + "snapshots.go", "before != nil && before.Index > s.meta.Index", "false"}},
		},
		{
			Name: "campaign before the admission", Breaks: []string{"I3", "I8", "I9", "I15", "I36"}, Losses: true,
			Edits: []Edit{{"cluster/internal/raftgroup/abstain.go", "if g.hasReached(admission) {", "if true {"}},
		},
		{
			Name: "promote by the length of the log", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{
				"cluster/internal/membership/reconcile.go", "m.cfg.Group.HasEntry(s.ID, last-min(last, maxPromotionLag))",
				"m.cfg.Group.InContact(string(s.ID)) && m.cfg.Group.Contacts().Get(s.ID).LastLog+maxPromotionLag >= last",
			}},
		},
		{
			Name: "refuse a voter whose promotion was missed", Breaks: []string{"I14"}, Losses: true,
			Edits: []Edit{{"cluster/inbound.go", "return []byte(voters[0])", "return id"}},
		},
	}
}
