package replicator

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/interleave"
	"github.com/honua-io/honua-gitops/test/lib/memdisk"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Two to four replicators take their steps in any order, overlapping at every read, write, sync and message, while commits
// come and go, connections break, disks fill up or corrupt files, and nodes crash. Some files are versions of one path, and
// travel as deltas. Their bases are damaged, deleted and erased meanwhile, and some peers lie, or run an earlier release.
func TestReplicatorsAgainstModel(t *testing.T) {
	seed.Run(t, 150, func(t *testing.T, random *rand.Rand) {
		synctest.Test(t, func(t *testing.T) {
			m := newModel(t, random)
			defer m.tasks.Finish(maxSteps) // a bubble must end without coroutines
			for range 1000 {
				m.step()
				m.checkHolders()
				m.checkUnfinishedFiles()
				m.checkBacklog()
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
	// texts name the files, and contents has the bytes of each.
	texts    []string
	contents map[string]string
	// names has the texts by their hashes.
	names map[string]string
	// lied has the hashes of the files of which a peer has sent wrong bytes that only the SHA-256 reveals.
	lied map[string]bool
}

// modelNode is a machine, and the process that runs on it.
type modelNode struct {
	id   string
	disk *memdisk.Disk
	full bool
	// old makes the node ignore the fields that 0.11 lacks, and never set them.
	old bool
	// corrupted has the files that the disk has damaged at some time. The node cannot vouch for them.
	corrupted map[string]bool

	*process
}

// process is the Cluster of one replicator.
type process struct {
	*Replicator
	model *model
	node  *modelNode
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
		contents: map[string]string{}, names: map[string]string{}, lied: map[string]bool{},
	}
	if random.IntN(3) > 0 {
		m.texts = append(m.texts[:random.IntN(2)], "export@1", "export@2", "export@3")
	}
	for _, text := range m.texts {
		m.contents[text] = contentOf(text)
		m.names[hashOf(m.contents[text])] = text
	}
	for _, id := range []string{"a", "b", "c", "d"}[:2+random.IntN(3)] {
		m.log.register(id)
		n := &modelNode{id: id, disk: memdisk.New(), old: random.IntN(6) == 0, corrupted: map[string]bool{}}
		m.nodes = append(m.nodes, n)
		m.start(n)
	}
	if slices.Contains(m.texts, "export@1") {
		m.reserveBase("export@1")
	}
	return m
}

// reserveBase gives all nodes a version that another environment keeps. Commits come and go too fast to leave many bases.
func (m *model) reserveBase(text string) {
	content := m.contents[text]
	file := versioncodec.Reference{Path: "export", SHA256: m.hash(text), Size: int64(len(content))}
	m.log.apply(fsm.ReserveData("dev", "base", "commit", []versioncodec.Reference{file})[0])
	for _, n := range m.nodes {
		m.tasks.Go(func() {
			_, err := n.Blobs().Put(file.Size, strings.NewReader(content))
			m.require(err == nil, "an empty disk takes a file: %v", err)
		})
	}
	m.require(m.tasks.Finish(maxSteps), "writes end")
}

// contentOf returns the bytes of a file. "path@n" is a version of a large file, with two rows that no other version has.
// Any other file contains its name.
func contentOf(text string) string {
	if !strings.Contains(text, "@") {
		return text
	}
	return exportWith(text)
}

func (m *model) hash(text string) string { return hashOf(m.contents[text]) }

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
	p := &process{model: m, node: n, running: map[string]bool{}}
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

func (p *process) Download(_ context.Context, node string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	p.model.require(node != p.config.NodeID, "a node does not download from itself")
	holder := p.model.nodes[slices.IndexFunc(p.model.nodes, func(n *modelNode) bool { return n.id == node })]
	if holder.old || p.node.old {
		request = encoding{}.request(request.GetSha256(), request.GetOffset())
	}
	sender := holder.process
	return sender.Send(request, func(response *pb.FetchBlobResponse) error {
		for _, message := range split(response) {
			if err := errors.Join(p.deliver(), sender.deliver()); err != nil {
				return err
			}
			p.model.disturb(request, message, p.node, holder)
			if err := receive(message); err != nil {
				return err
			}
		}
		return nil
	})
}

// split cuts a response with plain bytes into several messages.
func split(response *pb.FetchBlobResponse) (messages []*pb.FetchBlobResponse) {
	if response.GetZstd() || len(response.GetData()) == 0 {
		return []*pb.FetchBlobResponse{response}
	}
	for part := range slices.Chunk(response.GetData(), max(3, len(response.GetData())/3)) {
		messages = append(messages, &pb.FetchBlobResponse{Data: part})
	}
	return messages
}

// disturb sometimes harms the base of a transfer that is under way, or falsifies its next message.
func (m *model) disturb(request *pb.FetchBlobRequest, message *pb.FetchBlobResponse, receiver, sender *modelNode) {
	base, isDelta := m.names[request.GetBaseSha256()]
	if !m.faulty || !isDelta {
		return
	}
	n := seed.Pick(m.random, receiver, sender)
	switch m.random.IntN(10) {
	case 0:
		m.corrupt(n, base)
	case 1:
		m.logf("%q is deleted on %s", base, n.id)
		n.corrupted[base] = true
		_ = n.mount.Remove(n.Blobs().Path(request.GetBaseSha256())) // it may be gone already
	case 2:
		m.remove(base)
	case 3:
		m.crash(sender)
	case 4:
		m.logf("%s refers to rows that only the base has", sender.id)
		proto.Reset(message)
		message.BaseOffset = int64(strings.Index(m.contents[base], base))
		message.BaseLength = int64(len(base))
	case 5:
		m.logf("%s sends wrong bytes", sender.id)
		m.lied[request.GetSha256()] = true
		proto.Reset(message)
		message.Data = []byte("lies")
	}
}

func (m *model) step() {
	if m.random.IntN(8) < m.tasks.Len() {
		m.tasks.Step()
		return
	}
	n := seed.Pick(m.random, m.nodes...)
	text := seed.Pick(m.random, m.texts...)
	p := n.process
	ctx := m.t.Context()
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
	case dice < 85:
		m.crash(n)
	case dice < 86:
		m.remove(text)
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
	var files []versioncodec.Reference
	for _, text := range m.texts {
		if m.random.IntN(3) == 0 || p.Removed(m.hash(text)) {
			continue
		}
		content := m.contents[text]
		hash, err := lease.Put(int64(len(content)), strings.NewReader(content))
		if err != nil {
			return err
		}
		path, _, _ := strings.Cut(text, "@")
		files = append(files, versioncodec.Reference{Path: path, SHA256: hash, Size: int64(len(content))})
	}
	digest := seed.Pick(m.random, "one", "another")
	return p.Propose(m.t.Context(), fsm.ReserveData("prod", digest, "commit", files)[0])
}

func (m *model) scrub(p *process) error {
	p.Check(m.t.Context(), p.Blobs().Hashes())
	return nil
}

func (m *model) ensure(n *modelNode, text string) error {
	p := n.process
	hash := m.hash(text)
	lease := p.Blobs().Lease()
	defer lease.Release()
	lease.Add(hash)
	err := p.Ensure(m.t.Context(), []string{hash}, nil)
	if err == nil && !p.mount.Killed() && !p.Removed(hash) {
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
	f := m.log.store.State().DataFile(m.hash(text))
	if f == nil || !f.Complete() {
		return nil
	}
	var got strings.Builder
	err := p.Copy(yieldingContext{m.t.Context(), m.tasks}, &got, f)
	m.require(err != nil || got.String() == m.contents[text], "a backup gets the right bytes or an error: %.40q for %q", &got, text)
	continued := strings.HasPrefix(m.contents[text], got.String())
	m.require(continued || m.mayBeWrong(text), "another holder continues where the first broke off: %.40q for %q", &got, text)
	return err
}

// mayBeWrong reports whether a holder may have sent wrong bytes of a file.
func (m *model) mayBeWrong(text string) bool {
	return m.lied[m.hash(text)] || slices.ContainsFunc(m.nodes, func(n *modelNode) bool { return n.corrupted[text] })
}

// remove does what `honua data remove` does. It is rare, because the file never returns.
func (m *model) remove(text string) {
	if m.random.IntN(4) == 0 {
		m.logf("%q is removed", text)
		m.log.apply(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: m.hash(text), Reason: "personal"}}})
	}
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
	if text != "" && n.disk.Corrupt(n.Blobs().Path(m.hash(text)), strings.ToUpper(m.contents[text])) {
		m.logf("the disk of %s corrupts %q", n.id, text)
		n.corrupted[text] = true
	}
}

func (n *modelNode) has(text string) bool {
	content, exists := n.disk.Content(n.Blobs().Path(n.model.hash(text)))
	return exists && content == n.model.contents[text]
}

func (n *modelNode) hasSynced(text string) bool {
	content, exists := n.disk.Synced(n.Blobs().Path(n.model.hash(text)))
	return exists && content == n.model.contents[text]
}

func (m *model) checkHolders() {
	state := m.log.store.State()
	for f := range state.DataFiles() {
		holders := state.Holders(f)
		text := m.names[f.SHA256]
		for _, n := range m.nodes {
			if slices.Contains(holders, n.id) && !n.corrupted[text] {
				m.require(n.has(text) && n.hasSynced(text), "I20: a holder's copy survives a power loss: %q on %s", text, n.id)
			}
		}
	}
}

// checkUnfinishedFiles finds rows of a base in the download of another file. They would survive the erasure of that base.
func (m *model) checkUnfinishedFiles() {
	for _, n := range m.nodes {
		for hash, text := range m.names {
			content, exists := n.disk.Content(filepath.Join("data-partial", hash))
			if !exists {
				continue
			}
			content = strings.ToLower(content) // a corrupted row is still readable
			for _, other := range m.texts {
				foreign := other != text && strings.Contains(other, "@") && strings.Contains(content, other)
				m.require(!foreign, "I30: the download of %q on %s has no row of %q", text, n.id, other)
			}
		}
	}
}

// checkBacklog compares the backlog of some node with a look at every file.
func (m *model) checkBacklog() {
	if m.random.IntN(10) > 0 { // so that changes also pile up
		return
	}
	n := seed.Pick(m.random, m.nodes...)
	pending := n.pendingWork()
	for hash, text := range m.names {
		f := pending.state.DataFile(hash)
		retained := f != nil && f.Complete()
		unsettled := retained && (!n.Blobs().Has(hash) || !slices.Contains(pending.state.Holders(f), n.id))
		stray := !retained && n.Blobs().Occupies(hash)
		m.require(slices.Contains(pending.unsettled, hash) == unsettled, "%s knows whether %q is unsettled: %t", n.id, text, unsettled)
		m.require(slices.Contains(pending.stray, hash) == stray, "%s knows whether %q is stray: %t", n.id, text, stray)
	}
}

// checkConvergence ends the faults. Then each file that any disk has reaches all nodes, and nothing else stays.
func (m *model) checkConvergence() {
	m.faulty = false
	m.require(m.tasks.Finish(maxSteps), "steps end")
	ctx := m.t.Context()
	state := m.log.store.State()
	var want []string
	for f := range state.DataFiles() {
		if f.Complete() && slices.ContainsFunc(m.nodes, func(n *modelNode) bool { return n.has(m.names[f.SHA256]) }) {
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
			text := m.names[f.SHA256]
			m.require(holds == n.has(text) && holds == slices.Contains(want, f.SHA256), "the state says whether %s has %q: %t", n.id, text, holds)
			m.require(len(state.WithoutRoom(f)) == 0, "a node with room no longer says that it has none")
		}
		for _, path := range n.disk.Paths() {
			f := state.DataFile(filepath.Base(path))
			m.require(f != nil && f.Complete(), "%s deletes what nothing needs, and what was removed: %s", n.id, path)
		}
	}
}
