package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	half "github.com/honua-io/honua-gitops/reconciler/node"
	"github.com/honua-io/honua-gitops/reconciler/replicator"
)

const (
	blobFolder = dataFolder + "/" + half.DataFolder
	// dataVariants is how many variants of each environment have data files. Each shares one with the next, and with the
	// other environment.
	dataVariants = 6
	dataBytes    = 90
	// dataLimit holds five of the seven files, so that versions make room and some commits do not fit.
	dataLimit = 5 * dataBytes
)

// withData reports whether commits of this run have data files.
func (w *world) withData() bool { return w.config.Seed%3 == 0 }

// addDataVariants makes an environment's variants with data files.
func (l *Library) addDataVariants(pack packer, environment string) error {
	for i := range dataVariants {
		v := &variant{name: fmt.Sprintf("data%d", i), files: []gitsync.File{metadataFile(environment, `{"services": []}`)}}
		v.files = append(v.files, gitsync.File{Path: parser.DataSourcesPath(environment), Content: []byte(
			`{"datasources": [{"id": "a", "type": "GeoJSON", "path": "data/0.geojson"}, {"id": "b", "type": "GeoJSON", "path": "data/1.geojson"}]}`)})
		for k := range 2 {
			content := fmt.Appendf(nil, "%-*s", dataBytes, fmt.Sprintf(`{"type": "FeatureCollection", "name": "%d", "features": []}`, i+k))
			hash := versioncodec.Digest(content)
			l.blobs[hash] = content
			v.files = append(v.files, gitsync.File{Path: fmt.Sprintf("environments/%s/data/%d.geojson", environment, k), Content: content, SHA256: hash, Size: dataBytes})
		}
		if err := l.pack(pack, environment, v); err != nil {
			return err
		}
		l.withData[environment] = append(l.withData[environment], v)
	}
	return nil
}

// newestState returns a state in which the newest format is in force.
func newestState() (*fsm.State, error) {
	store := fsm.NewStore(fsm.New())
	settings := &pb.SettingsValue{Environments: []*pb.EnvironmentValue{{Name: "any", Branch: "main", Policy: &pb.PolicyValue{Canonical: []byte("{}")}}}}
	for i, payload := range []*pb.Payload{
		{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "sim", Settings: settings}}},
		{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: newest}}},
	} {
		data, err := fsm.Encode(fsm.Header{Term: 1}, payload)
		if err != nil {
			return nil, err
		}
		result, err := store.Apply(fsm.Entry{Index: uint64(i + 1), Term: 1, Data: data})
		if err = errors.Join(err, result.Err()); err != nil {
			return nil, err
		}
	}
	return store.State(), nil
}

// latest returns the newest state that any node has reached.
func (w *world) latest() *fsm.State { return w.book.states[len(w.book.states)-1] }

// commitsData reports whether the next commit may have data files. Their digests are those of the newest format.
func (w *world) commitsData() bool { return w.withData() && w.latest().FormatEnabled(newest) }

// replicate lets the product's replicator take its steps, after a change of the state or when its timer would.
func (n *node) replicate() {
	if !n.w.withData() || n.half == nil || !n.member || n.applied < n.catchUpTo {
		return
	}
	n.replicateAgain = true
	if n.replicating {
		return
	}
	n.replicating = true
	if n.reservations == nil { // one missing file is fetched directly, and two are a bulk transfer
		n.reservations = &replicator.ReservationFetcher{Replicator: n.half.Data(), BulkBytes: dataBytes, Background: n.startTransfer}
	}
	n.run(func() {
		w := n.w
		data := n.half.Data()
		for n.replicateAgain {
			n.replicateAgain = false
			if errors.Join(n.reservations.Step(w.ctx), data.FetchRetained(w.ctx), data.Report(w.ctx)) != nil {
				w.sleep(500)
				n.replicateAgain = n.member
			}
		}
		n.replicating = false
	})
}

// startTransfer repeats a bulk transfer in a task of its own.
func (n *node) startTransfer(transfer replicator.BulkTransfer) {
	n.w.count("bulk transfers")
	n.after(1, func() {
		n.run(func() {
			for done := false; !done; n.w.sleep(500) {
				done, _ = transfer(n.w.ctx) // a failed attempt is repeated
				n.after(1, n.replicate)     // to report the new files
			}
		})
	})
}

// dataLink carries a node's downloads and reports.
type dataLink struct{ n *node }

// Download sends a file in pieces, between which the connection may break or either side may die.
func (l dataLink) Download(_ context.Context, id string, request *pb.FetchBlobRequest, receive func(*pb.FetchBlobResponse) error) error {
	w := l.n.w
	from := l.n.w.node(id)
	if from.half == nil || !w.calls(l.n, from) {
		return errNotExecuted
	}
	if request.GetOffset() > 0 {
		w.count("downloads resumed")
	}
	var sent bytes.Buffer
	plain := &pb.FetchBlobRequest{Sha256: request.GetSha256(), Offset: request.GetOffset()} // so that it can be cut anywhere
	err := from.half.Data().Send(plain, func(response *pb.FetchBlobResponse) error {
		_, err := sent.Write(response.GetData())
		return err
	})
	if err != nil {
		from.after(1, from.replicate)
	}
	for piece := range slices.Chunk(sent.Bytes(), dataBytes/2) {
		w.sleep(w.between(1, 40))
		if !w.calls(l.n, from) || w.harm(0.05, "download cut") {
			return errUnknown
		}
		if err := receive(&pb.FetchBlobResponse{Data: piece}); err != nil {
			return err
		}
	}
	return err
}

// Propose waits for the answer, and for the node's state to have it.
func (l dataLink) Propose(_ context.Context, payload *pb.Payload) error {
	n := l.n
	failed := errUnknown
	index := uint64(math.MaxUint64)
	n.w.propose(n, fsm.Header{IssuedAt: n.clock()}, payload, nil, func(r fsm.Result, err error) {
		failed = errors.Join(err, r.Err())
		index = r.Index
	})
	for pause := int64(30); n.applied < index && pause < 10_000; pause *= 3 {
		n.w.sleep(pause)
	}
	return failed
}

func (n *node) room() int64 {
	if n.w.now < n.fullUntil && !n.w.calm {
		return 0
	}
	return math.MaxInt32
}

// holdsBlob reports whether a data file is safely on a disk, byte for byte.
func (d *disk) holdsBlob(hash string) bool {
	path := filepath.Join(blobFolder, hash)
	file := d.safe[path]
	return file != nil && d.names[path] != nil && bytes.Equal(file.safe, d.n.w.library.blobs[hash])
}

// copiedElsewhere reports whether the cluster can do without a node's copy of a file.
func (w *world) copiedElsewhere(gone *node, f *fsm.DataFile) bool {
	return !f.Complete() || slices.ContainsFunc(w.latest().Holders(f), func(id string) bool {
		n := w.node(id)
		return n != gone && n.member && n.incarnation == w.latest().Node(id).Incarnation && n.disk.holdsBlob(f.SHA256)
	})
}

// lastHolder reports whether a file would be lost with a node.
func (w *world) lastHolder(n *node) bool {
	return slices.ContainsFunc(slices.Collect(w.latest().DataFiles()), func(f *fsm.DataFile) bool { return !w.copiedElsewhere(n, f) })
}

// disturbFiles fills a disk, damages a file or removes one, and schedules the next harm.
func (w *world) disturbFiles() {
	if w.calm {
		return
	}
	w.after(w.between(500, 4000), w.disturbFiles)
	n := pick(w, w.nodes)
	files := slices.Collect(w.latest().DataFiles())
	if w.harm(0.2, "disks full") {
		n.fullUntil = w.now + w.between(1000, 10_000)
	}
	if len(files) == 0 {
		return
	}
	f := pick(w, files)
	switch {
	case n.disk.holdsBlob(f.SHA256) && w.copiedElsewhere(n, f) && w.harm(0.5, "data files damaged"):
		w.say("%.7s is damaged on %s", f.SHA256, n.id)
		file := n.disk.names[filepath.Join(blobFolder, f.SHA256)]
		file.data = bytes.ToUpper(file.data)
		file.safe = file.data
		n.disk.damaged = append(n.disk.damaged, f.SHA256)
	case w.harm(0.3, "removals of data asked for"):
		w.callers[0].ask(&pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: f.SHA256, Reason: "personal data"}}}, func() {})
	}
}

// filesOnMajority checks on the disks that a majority has the files of a new deployment (I20), and that the limit holds. A
// copy that the simulation itself has destroyed counts.
func (t *transition) filesOnMajority() {
	w := t.b.w
	m := t.payload.GetCreateDeployment()
	b := t.prev.Version(m.GetDigest())
	if b == nil || len(m.GetProblems()) > 0 {
		return
	}
	for _, hash := range b.Data {
		w.count("data files deployed")
		have := slices.DeleteFunc(slices.Clone(m.GetVoters()), func(id string) bool {
			n := w.node(id)
			record := t.prev.Node(id)
			wiped := record != nil && record.Incarnation != n.incarnation
			return !wiped && !n.disk.holdsBlob(hash) && !slices.Contains(n.disk.damaged, hash)
		})
		if 2*len(have) <= len(m.GetVoters()) {
			t.broken("I20", "of the voters %v only %v have %.7s safely on disk", m.GetVoters(), have, hash)
		}
	}
	var kept int64
	for f := range t.next.DataFiles() {
		if f.Complete() {
			kept += f.Size
		}
	}
	if len(b.Data) > 0 && kept > t.next.MaxDataBytes() && t.prev.Reservation(m.GetEnvironment()) != nil {
		t.broken("I20", "%d bytes are kept, and %d allowed", kept, t.next.MaxDataBytes())
	}
}

// restlessFiles says which member lacks a retained file or still has a removed one, and lets it look at its disk.
func (w *world) restlessFiles(state *fsm.State) string {
	for r := range state.Reservations() {
		leader := w.raft.leader
		leader.after(100, leader.scrub)
		return "files of " + r.Environment + " are reserved"
	}
	for f := range state.DataFiles() {
		if leader := w.raft.leader; state.DataLost(f) && w.raft.at(f.Since).proposal.payload.GetRestoreBackup() != nil {
			// Backups of the simulation have only the state. The operator brings the files.
			leader.run(func() { _, _ = leader.half.Data().Blobs().Put(f.Size, bytes.NewReader(w.library.blobs[f.SHA256])) })
			leader.after(50, leader.replicate)
		}
		for _, n := range w.nodes {
			if n.member && !n.agreesOn(state, f) {
				n.after(100, n.scrub)
				return fmt.Sprintf("the disk of %s and the state disagree on %.7s (removed: %t)", n.id, f.SHA256, f.RemovedAtMs != 0)
			}
		}
	}
	return ""
}

func (n *node) agreesOn(state *fsm.State, f *fsm.DataFile) bool {
	if f.Complete() {
		return n.disk.holdsBlob(f.SHA256) && slices.Contains(state.Holders(f), n.id)
	}
	for path := range n.disk.names {
		if strings.HasSuffix(path, f.SHA256) {
			return false
		}
	}
	return true
}

// scrub does what the replicator does from time to time.
func (n *node) scrub() {
	n.half.Data().Check(n.w.ctx, n.half.Data().Blobs().Hashes())
	n.replicate()
}
