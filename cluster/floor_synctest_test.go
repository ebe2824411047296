package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// oldFormat is that of the clusters which stoppedOldCluster returns.
const oldFormat = format.Floor - 1

// markerAction is an action that any caller can put into the audit log.
const markerAction = "gossip_key.use"

// floorBackups records the backups that precede the floor. While full is set, they fail.
type floorBackups struct {
	full atomic.Bool

	mu      sync.Mutex
	formats []uint32
}

func (b *floorBackups) save(_ context.Context, state *fsm.State) error {
	if b.full.Load() {
		return syscall.ENOSPC
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.formats = append(b.formats, state.Meta().Format)
	return nil
}

func (b *floorBackups) saved() []uint32 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.formats)
}

// stoppedOldCluster returns three stopped nodes whose disks are in oldFormat. They have acknowledged the marker "old".
func (l *lab) stoppedOldCluster(backups *floorBackups) []*machine {
	l.t.Helper()
	three := l.three()
	machines := three[:]
	if err := recordMarker(l.awaitLeader(), "old"); err != nil {
		l.t.Fatal(err)
	}
	l.settle(machines...)
	for _, m := range machines {
		m.kill()
	}
	for _, m := range machines {
		m.cfg.BackUpBeforeUpgrade = backups.save
		if err := lowerStoredFormat(m); err != nil {
			l.t.Fatal(err)
		}
	}
	return machines
}

func recordMarker(m *machine, name string) error {
	ctx, cancel := context.WithTimeout(m.lab.t.Context(), 10*time.Second)
	defer cancel()
	result, err := m.node.Propose(ctx, Command{Payload: &pb.Payload{Command: &pb.Payload_RecordAction{
		RecordAction: &pb.RecordActionCommand{Action: markerAction, Object: name},
	}}})
	return errors.Join(err, result.Err())
}

// lowerStoredFormat rewrites a stopped node's log as if the cluster had been founded in oldFormat.
func lowerStoredFormat(m *machine) (err error) {
	stored, err := identity.Read(m.cfg.DataDirectory)
	if err != nil {
		return err
	}
	if err := stored.UpdateLineage(func(l *identity.Lineage) { l.FirstFormat = oldFormat }); err != nil {
		return err
	}
	disk, err := storage.Open(m.cfg.DataDirectory, m.cfg.Logger, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, disk.Close()) }()
	last, err := disk.Log.LastIndex()
	if err != nil {
		return err
	}
	var entries []*raft.Log
	for index := uint64(1); index <= last; index++ {
		entry := &raft.Log{}
		if err := disk.Log.GetLog(index, entry); err != nil {
			return err
		}
		if entry.Type == raft.LogCommand {
			if err := lowerEntryFormat(entry); err != nil {
				return err
			}
		}
		entries = append(entries, entry)
	}
	return errors.Join(disk.Log.DeleteRange(1, last), disk.Log.StoreLogs(entries))
}

func lowerEntryFormat(entry *raft.Log) error {
	var envelope pb.Envelope
	if err := proto.Unmarshal(entry.Data, &envelope); err != nil {
		return err
	}
	_, payload, err := fsm.Peek(entry.Data)
	if err != nil {
		return err
	}
	if raise := payload.GetRaiseFormat(); raise != nil {
		raise.Format = oldFormat
	}
	header := fsm.Header{Format: min(envelope.GetFormat(), oldFormat), Term: envelope.GetTerm(), ProposedAt: envelope.GetProposedAtMs()}
	data, err := fsm.Encode(header, payload)
	sealed := storage.Seal(data)
	entry.Data = sealed.Data
	entry.Extensions = sealed.Extensions
	return err
}

// awaitFloorAt waits until the nodes have the floor, and checks that they have lost no marker.
func (l *lab) awaitFloorAt(machines []*machine, markers ...string) {
	l.t.Helper()
	for _, m := range machines {
		l.eventually(time.Minute, m.cfg.NodeID+" has the floor and the markers", func() bool {
			state := m.node.Store().State()
			return state.Meta().Format == format.Floor && slices.Equal(auditedObjects(state, markerAction), markers)
		})
	}
}

func auditedObjects(state *fsm.State, action string) (objects []string) {
	for record := range state.AuditBack(state.Meta().AuditSequence + 1) {
		if record.Action == action {
			objects = append(objects, record.Object)
		}
	}
	slices.Reverse(objects)
	return objects
}

// A command that arrives at once is executed only in the floor's format, and an absent voter delays nothing (I3, I14).
func TestLeaderBacksUpAndRaisesAnOldFormatFirst(t *testing.T) {
	bubble(t, func(l *lab) {
		var backups floorBackups
		machines := l.stoppedOldCluster(&backups)
		machines[0].start()
		machines[1].start()
		if err := recordMarker(machines[0], "new"); err != nil {
			l.t.Fatal(err)
		}
		l.awaitFloorAt(machines[:2], "old", "new")
		if got := backups.saved(); !slices.Equal(got, []uint32{oldFormat}) {
			l.t.Errorf("the backups have the formats %v", got)
		}
		for record := range machines[0].node.Store().State().AuditBack(^uint64(0)) {
			if record.Object == "new" {
				break
			}
			if record.Action == "cluster.format" {
				l.t.Error("the command was executed before the format was raised")
			}
		}
		machines[2].start()
		l.awaitFloorAt(machines, "old", "new")
	})
}

// A command that is derived from a read, such as an erasure, must not rest on the records of an earlier format.
func TestReadsWaitForTheFloor(t *testing.T) {
	bubble(t, func(l *lab) {
		var backups floorBackups
		machines := l.stoppedOldCluster(&backups)
		for _, m := range machines {
			m.cfg.BackUpBeforeUpgrade = func(ctx context.Context, state *fsm.State) error {
				time.Sleep(5 * time.Second)
				return backups.save(ctx, state)
			}
			m.start()
		}
		var reads sync.WaitGroup
		for _, m := range machines {
			reads.Go(func() {
				state, err := m.node.Linearize(l.t.Context())
				if err != nil || state.Meta().Format != format.Floor {
					l.t.Errorf("%s reads an earlier format, or fails: %v", m.cfg.NodeID, err)
				}
			})
		}
		wait.Done(l.t, reads.Wait)
	})
}

// cutAtCommand calls cut before a log stores its nth command.
type cutAtCommand struct {
	raft.LogStore
	left int
	cut  func()
}

func (c *cutAtCommand) StoreLogs(entries []*raft.Log) error {
	for _, entry := range entries {
		if entry.Type != raft.LogCommand {
			continue
		}
		c.left--
		if c.left == 0 {
			c.cut()
		}
	}
	return c.LogStore.StoreLogs(entries)
}

// The raise has one entry for each of the three nodes, and one for the format (I3, I11).
func TestRaiseSurvivesAKillAtEachEntry(t *testing.T) {
	for entry := 1; entry <= 4; entry++ {
		t.Run(fmt.Sprint(entry), func(t *testing.T) {
			bubble(t, func(l *lab) {
				var backups floorBackups
				machines := l.stoppedOldCluster(&backups)
				reached := make(chan struct{})
				cut := sync.OnceFunc(func() {
					for _, m := range machines {
						l.net.Isolate(m.ip, machines[0].ip, machines[1].ip, machines[2].ip)
					}
					close(reached)
				})
				for _, m := range machines {
					m.wrapLog = func(log raft.LogStore) raft.LogStore { return &cutAtCommand{LogStore: log, left: entry, cut: cut} }
					m.start()
				}
				wait.Receive(l.t, reached)
				for _, m := range machines {
					m.kill()
					m.wrapLog = nil
				}
				l.net.Heal()
				for _, m := range machines {
					m.start()
				}
				l.awaitFloorAt(machines, "old")
				if got := backups.saved(); len(got) == 0 || slices.Max(got) != oldFormat {
					l.t.Errorf("the backups have the formats %v", got)
				}
			})
		})
	}
}

func TestFailedBackupHoldsBackTheFloor(t *testing.T) {
	for name, remedy := range map[string]func(*lab, *floorBackups){
		"space is freed": func(_ *lab, backups *floorBackups) { backups.full.Store(false) },
		"an operator finishes the upgrade": func(l *lab, _ *floorBackups) {
			result, err := l.followers()[0].node.FinishUpgrade(l.t.Context(), &pb.Caller{Identity: "ann"})
			if err = errors.Join(err, result.Err()); err != nil {
				l.t.Fatal(err)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				var backups floorBackups
				machines := l.stoppedOldCluster(&backups)
				backups.full.Store(true)
				for _, m := range machines {
					m.start()
				}
				leader := l.awaitLeader()
				time.Sleep(3 * floorBackupBackoff)
				if cause := leader.node.UpgradeBackupError(); cause != syscall.ENOSPC.Error() {
					l.t.Errorf("the leader reports %q", cause)
				}
				for _, m := range machines {
					err := recordMarker(m, "refused")
					if !errors.Is(err, errNotUpgraded) || !notExecuted(err) || !strings.Contains(err.Error(), "finish-upgrade") {
						l.t.Errorf("a command at %s: %v", m.cfg.NodeID, err)
					}
					if state, err := m.node.Linearize(l.t.Context()); err != nil || state.Meta().Format != oldFormat {
						l.t.Errorf("%s does not read the earlier format: %v", m.cfg.NodeID, err)
					}
				}

				remedy(l, &backups)
				l.awaitFloorAt(machines, "old")
				l.eventually(time.Second, "the error is gone", func() bool { return leader.node.UpgradeBackupError() == "" })
			})
		})
	}
}

// Gossip finds the older release here. The test with real binaries covers the check before the data directory is opened.
func TestNodeExitsBesideAnOlderReleaseBelowTheFloor(t *testing.T) {
	bubble(t, func(l *lab) {
		machines := l.stoppedOldCluster(&floorBackups{})
		machines[0].editResponse = func(response any) {
			if state, ok := response.(*pb.GetPeerStateResponse); ok {
				state.NewestFormat = oldFormat
			}
		}
		machines[0].start()
		machines[1].start()
		err := wait.Receive(l.t, machines[1].done)
		machines[1].done <- nil // for the lab's cleanup
		if !errors.Is(err, errOldRelease) {
			l.t.Errorf("the node exits with %v", err)
		}
	})
}

func TestCheckPeerReleases(t *testing.T) {
	const floor = format.Floor
	for name, test := range map[string]struct {
		known   uint32
		peers   peerStates
		refused bool
	}{
		"this release, below the floor":      {oldFormat, peerStates{"b": {NewestFormat: fsm.FormatVersion, Format: oldFormat, HasState: true}}, false},
		"a release that lacks the floor":     {oldFormat, peerStates{"b": {NewestFormat: oldFormat, Format: oldFormat, HasState: true}}, true},
		"that release founds a cluster":      {0, peerStates{"b": {NewestFormat: oldFormat}}, true},
		"that release returns too late":      {floor, peerStates{"b": {NewestFormat: oldFormat, Format: 1, HasState: true}}, false},
		"that release has another cluster":   {oldFormat, peerStates{"b": {NewestFormat: oldFormat, ClusterId: "theirs"}}, false},
		"the last release, below the floor":  {oldFormat, peerStates{"b": {NewestFormat: floor, Format: oldFormat, HasState: true}}, true},
		"it has raised the format meanwhile": {oldFormat, peerStates{"b": {NewestFormat: floor, Format: floor, HasState: true}}, false},
		"it has not replayed its log yet":    {floor, peerStates{"b": {NewestFormat: floor, Format: 1, HasState: true}}, false},
		"it is founding a cluster":           {1, peerStates{"b": {NewestFormat: floor, Format: 1, FirstFormat: floor, HasState: true}}, false},
		"it has an empty disk":               {oldFormat, peerStates{"b": {NewestFormat: floor, Format: 1}}, false},
		"an empty disk, and no leader":       {0, peerStates{"b": {NewestFormat: floor, Format: 1, HasState: true}}, false},
		"an empty disk, and an old leader":   {0, peerStates{"b": {NewestFormat: floor, Format: oldFormat, HasState: true, LeaderId: "b"}}, true},
	} {
		err := checkPeerReleases("ours", test.known, test.peers)
		if errors.Is(err, errOldRelease) != test.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
