package replicator

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/interleave"
	"github.com/honua-io/honua-gitops/test/lib/memdisk"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Two to four replicators take their steps in any order, overlapping at every read, write, sync and message, while commits
// come and go, connections break, disks fill up or corrupt files, and nodes crash.
func TestReplicatorsAgainstModel(t *testing.T) {
	seed.Run(t, 150, func(t *testing.T, random *rand.Rand) {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, random)
			defer m.tasks.Finish(maxSteps) // a bubble must end without coroutines
			for range 1000 {
				m.step()
				m.checkHolders()
			}
			m.checkConvergence()
		})
	})
}

// maxSteps is far more than the steps in progress need to end.
const maxSteps = 100_000

type model struct {
	t      *testing.T
	random *rand.Rand
	tasks  *interleave.Scheduler
	trace  []string
	now    time.Time
	// faulty lets connections break.
	faulty bool

	// log applies commands to the state, which all nodes share.
	log   *lab
	nodes []*modelNode
	texts []string
}

// modelNode is a machine, and the process that runs on it.
type modelNode struct {
	id   string
	disk *memdisk.Disk
	full bool
	// corrupted has the files that the disk has damaged at some time. The node cannot vouch for them.
	corrupted map[string]bool

	*process
}

// process is the Cluster of one replicator.
type process struct {
	*Replicator
	model *model
	mount *memdisk.Mount
	// running has the steps that are in progress. Run has one loop for each.
	running map[string]bool
	fetcher *ReservationFetcher
	// transfers are those that the fetcher has started. One that is done is nil.
	transfers []BulkTransfer
}

var errConnectionLost = errors.New("connection lost")

func newModel(t *testing.T, random *rand.Rand) *model {
	m := &model{
		t: t, random: random, tasks: interleave.New(random), now: time.Unix(1_700_000_000, 0), faulty: true,
		log: newLab(t), texts: []string{"roads", "parcels", "wells", ""}[:2+random.IntN(3)],
	}
	for _, id := range []string{"a", "b", "c", "d"}[:2+random.IntN(3)] {
		m.log.register(id)
		n := &modelNode{id: id, disk: memdisk.New(), corrupted: map[string]bool{}}
		m.nodes = append(m.nodes, n)
		m.start(n)
	}
	return m
}

func (m *model) logf(format string, args ...any) {
	m.trace = append(m.trace, fmt.Sprintf(format, args...))
}

// require fails the test with the rule that is broken, and the events that led to it.
func (m *model) require(holds bool, rule string, args ...any) {
	if !holds {
		m.t.Fatalf("%s\n\t%s", fmt.Sprintf(rule, args...), strings.Join(m.trace[max(0, len(m.trace)-40):], "\n\t"))
	}
}

func (m *model) start(n *modelNode) {
	p := &process{model: m, running: map[string]bool{}}
	p.mount = n.disk.Mount(memdisk.Hooks{Pause: func(op memdisk.Op) {
		if op == memdisk.Read || op == memdisk.Write || op == memdisk.Sync { // the store may hold its lock during the others
			m.tasks.Yield()
		}
	}})
	var err error
	p.Replicator, err = Open(Config{
		NodeID: n.id, Incarnation: n.id, Directory: "data", Files: p.mount, Store: m.log.store, Cluster: p,
		Now: func() time.Time { return m.now }, Logger: slog.New(slog.DiscardHandler),
		Served: func() map[string]bool { return nil },
		Room: func() int64 {
			if n.full {
				return 0
			}
			return 1 << 20
		},
	})
	m.require(err == nil, "a replicator opens after any crash: %v", err)
	p.fetcher = &ReservationFetcher{
		Replicator: p.Replicator,
		BulkBytes:  int64(len("roads")),
		Background: func(transfer BulkTransfer) { p.transfers = append(p.transfers, transfer) },
	}
	n.process = p
}

// continueTransfers begins the next attempt of each bulk transfer.
func (m *model) continueTransfers(p *process) {
	for i, transfer := range p.transfers {
		if transfer == nil {
			continue
		}
		m.begin(p, fmt.Sprint("bulk transfer ", i), func() error {
			done, err := transfer(m.t.Context())
			if done {
				p.transfers[i] = nil
			}
			return err
		})
	}
}

// deliver lets time pass for a message, and returns an error if it is lost.
func (p *process) deliver() error {
	m := p.model
	m.tasks.Yield()
	if p.mount.Killed() || (m.faulty && m.random.IntN(15) == 0) {
		return errConnectionLost
	}
	return nil
}

func (p *process) Propose(ctx context.Context, payload *pb.Payload) error {
	if err := p.deliver(); err != nil {
		return err
	}
	p.model.logf("%s reports %.200v", p.config.NodeID, payload)
	return errors.Join(p.model.log.Propose(ctx, payload), p.deliver())
}

func (p *process) Download(_ context.Context, w io.Writer, node, hash string, offset int64) error {
	p.model.require(node != p.config.NodeID, "a node does not download from itself")
	holder := p.model.nodes[slices.IndexFunc(p.model.nodes, func(n *modelNode) bool { return n.id == node })]
	return holder.Send(link{from: p, to: w}, hash, offset)
}

// link carries three bytes in each message.
type link struct {
	from *process
	to   io.Writer
}

func (l link) Write(p []byte) (written int, err error) {
	for message := range slices.Chunk(p, 3) {
		if err := l.from.deliver(); err != nil {
			return written, err
		}
		n, err := l.to.Write(message)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (m *model) step() {
	if m.random.IntN(8) < m.tasks.Len() {
		m.tasks.Step()
		return
	}
	n, text := seed.Pick(m.random, m.nodes...), seed.Pick(m.random, m.texts...)
	p, ctx := n.process, m.t.Context()
	dice := m.random.IntN(100)
	switch {
	case dice < 30:
		m.begin(p, "Report", func() error { return p.Report(ctx) })
	case dice < 40:
		m.begin(p, "reservations", func() error { return p.fetcher.Step(ctx) })
	case dice < 50:
		m.continueTransfers(p)
	case dice < 55:
		m.begin(p, "scrub", func() error { return m.scrub(p) })
	case dice < 62:
		m.begin(p, "Ensure "+text, func() error { return m.ensure(n, text) })
	case dice < 68:
		m.begin(p, "Copy "+text, func() error { return m.copy(p, text) })
	case dice < 80:
		m.begin(p, "commit", func() error { return m.commit(p) })
	case dice < 86:
		m.crash(n)
	case dice < 89:
		m.corrupt(n, text)
	case dice < 94:
		n.full = m.random.IntN(3) == 0
		m.logf("%s is full: %t", n.id, n.full)
	default:
		m.logf("the grace period passes")
		m.now = m.now.Add(reservationGrace)
	}
}

// begin starts a step of a process, unless it is in progress.
func (m *model) begin(p *process, name string, step func() error) {
	if p.running[name] {
		return
	}
	p.running[name] = true
	m.tasks.Go(func() {
		if p.mount.Killed() {
			return
		}
		m.logf("%s: %s begins", p.config.NodeID, name)
		err := step()
		m.logf("%s: %s returns %v", p.config.NodeID, name, err)
		delete(p.running, name)
	})
}

// commit does what a leader does with the files that it reads from Git. Without files it ends the reservation.
func (m *model) commit(p *process) error {
	lease := p.Blobs().Lease()
	defer lease.Release()
	var files []bundle.Reference
	for _, text := range m.texts {
		if m.random.IntN(3) == 0 {
			continue
		}
		hash, err := lease.Put(int64(len(text)), strings.NewReader(text))
		if err != nil {
			return err
		}
		files = append(files, bundle.Reference{Path: text, SHA256: hash, Size: int64(len(text))})
	}
	digest := seed.Pick(m.random, "one", "another")
	return p.Propose(m.t.Context(), fsm.ReserveData("prod", digest, "commit", files)[0])
}

func (m *model) scrub(p *process) error {
	p.Check(m.t.Context(), p.Blobs().Hashes())
	return nil
}

func (m *model) ensure(n *modelNode, text string) error {
	p, hash := n.process, hashOf(text)
	lease := p.Blobs().Lease()
	defer lease.Release()
	lease.Add(hash)
	err := p.Ensure(m.t.Context(), []string{hash}, nil)
	if err == nil && !p.mount.Killed() {
		m.require(n.corrupted[text] || n.hasSynced(text), "I20: after Ensure, %q survives a power loss on %s", text, n.id)
	}
	return err
}

// yieldingContext lets other steps run while Fetch polls for the end of another download.
type yieldingContext struct {
	context.Context
	tasks *interleave.Scheduler
}

func (c yieldingContext) Err() error {
	c.tasks.Yield()
	return c.Context.Err()
}

func (m *model) copy(p *process, text string) error {
	f := m.log.store.State().DataFile(hashOf(text))
	if f == nil {
		return nil
	}
	var got strings.Builder
	err := p.Copy(yieldingContext{m.t.Context(), m.tasks}, &got, f)
	m.require(err != nil || got.String() == text, "a backup gets the right bytes or an error: %q for %q", &got, text)
	corrupted := slices.ContainsFunc(m.nodes, func(n *modelNode) bool { return n.corrupted[text] })
	m.require(corrupted || strings.HasPrefix(text, got.String()), "another holder continues where the first broke off: %q for %q", &got, text)
	return err
}

func (m *model) crash(n *modelNode) {
	m.logf("%s is killed", n.id)
	n.mount.Kill()
	if m.random.IntN(2) == 0 {
		m.logf("%s loses power", n.id)
		n.disk.LosePower(m.random)
	}
	m.start(n)
}

func (m *model) corrupt(n *modelNode, text string) {
	if text != "" && n.disk.Corrupt(n.Blobs().Path(hashOf(text)), strings.ToUpper(text)) {
		m.logf("the disk of %s corrupts %q", n.id, text)
		n.corrupted[text] = true
	}
}

func (n *modelNode) has(text string) bool {
	content, exists := n.disk.Content(n.Blobs().Path(hashOf(text)))
	return exists && content == text
}

func (n *modelNode) hasSynced(text string) bool {
	content, exists := n.disk.Synced(n.Blobs().Path(hashOf(text)))
	return exists && content == text
}

func (m *model) checkHolders() {
	state := m.log.store.State()
	for f := range state.DataFiles() {
		holders := state.Holders(f)
		for _, n := range m.nodes {
			if slices.Contains(holders, n.id) && !n.corrupted[f.Path] {
				m.require(n.has(f.Path) && n.hasSynced(f.Path), "I20: a holder's copy survives a power loss: %q on %s", f.Path, n.id)
			}
		}
	}
}

// checkConvergence ends the faults. Then each file that any disk has reaches all nodes, and nothing else stays.
func (m *model) checkConvergence() {
	m.faulty = false
	m.require(m.tasks.Finish(maxSteps), "steps end")
	ctx, state := m.t.Context(), m.log.store.State()
	var want []string
	for f := range state.DataFiles() {
		if slices.ContainsFunc(m.nodes, func(n *modelNode) bool { return n.has(f.Path) }) {
			want = append(want, f.SHA256)
		}
	}
	for range 3 {
		m.now = m.now.Add(reservationGrace)
		for _, n := range m.nodes {
			n.full = false
			n.Check(ctx, n.Blobs().Hashes())
			_ = n.fetcher.Step(ctx) // a holder may only now find that its copy is corrupt
			m.continueTransfers(n.process)
			m.require(m.tasks.Finish(maxSteps), "transfers end")
			m.require(n.Report(ctx) == nil, "%s reports", n.id)
		}
	}
	state = m.log.store.State()
	for _, n := range m.nodes {
		m.require(slices.Equal(n.Blobs().Hashes(), want), "%s ends with the reserved files that any node had: %.8q, want %.8q", n.id, n.Blobs().Hashes(), want)
		m.require(len(n.Warnings()) == 0, "warnings end with their cause: %q", n.Warnings())
		for f := range state.DataFiles() {
			holds := slices.Contains(state.Holders(f), n.id)
			m.require(holds == n.has(f.Path) && holds == slices.Contains(want, f.SHA256), "the state says whether %s has %q: %t", n.id, f.Path, holds)
			m.require(len(state.WithoutRoom(f)) == 0, "a node with room no longer says that it has none")
		}
		for _, path := range n.disk.Paths() {
			m.require(state.DataFile(filepath.Base(path)) != nil, "%s deletes what nothing needs: %s", n.id, path)
		}
	}
}
