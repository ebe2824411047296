package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"uuid"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// copyFile stands for the copies that a node has beside its log, such as a clone of the repository.
const copyFile = "copy-of-the-secret"

// eraseCopies stands in for the server's: it erases the control loop's data files, and then copyFile.
func (m *machine) eraseCopies(context.Context) error {
	if m.reconciler != nil {
		if err := m.reconciler.Erase(); err != nil {
			return err
		}
	}
	return os.RemoveAll(filepath.Join(m.cfg.DataDirectory, copyFile))
}

// erase removes the data file of an earlier round, and checks that it leaves every disk. Then it stores the next.
func (r *lossRun) erase() func() {
	removed := r.removeSecret()
	return func() { r.awaitErased(removed()) }
}

// eraseFromArchives removes a file while a part of it is being stored again, and a node has it in an archived log. If that
// archive is damaged, the node must name it, and not report the file as erased.
func (r *lossRun) eraseFromArchives(leader *machine) {
	if r.secret == nil {
		r.storeSecret()
	}
	m := r.someFollower()
	if r.chance(0.5) {
		_ = r.call(time.Second, m.compactAll)
	}
	index := r.removeSecret()()
	_ = r.call(time.Second, func(ctx context.Context) error { return storeFile(ctx, leader.node, r.secret) }) // it is refused, but in the log
	if r.chance(0.5) {
		r.sleep(300 * time.Millisecond)
		_ = r.call(time.Second, m.compactAll)
	}
	r.powerOff(m)
	var archive string
	r.must(m.onFiles(func() (err error) {
		archive, err = Rejoin(m.cfg.DataDirectory, m.cfg.Logger)
		return err
	}))
	damaged := r.chance(0.5) && !r.failed()
	if damaged {
		r.note("the archived log of %s is damaged", m)
		r.must(os.Truncate(filepath.Join(archive, storage.LogFile), 100))
	}
	r.begin(m)
	if damaged {
		r.await(time.Minute, "I30: a node names the archive that it cannot erase", func() bool {
			return strings.Contains(strings.Join(m.node.RemovedData(), " "), archive)
		})
		r.must(os.RemoveAll(archive))
	}
	r.awaitErased(index)
}

// removeSecret begins the removal. The returned function waits for it, and returns its index.
func (r *lossRun) removeSecret() (await func() uint64) {
	if r.secret == nil {
		r.storeSecret()
	}
	for _, m := range r.machines {
		if len(m.node.RemovedData()) == 0 {
			r.must(os.WriteFile(filepath.Join(m.cfg.DataDirectory, copyFile), r.secret, 0o600))
		}
	}
	command := poll(uuid.New().String())
	command.Payload = &pb.Payload{Command: &pb.Payload_RemoveData{RemoveData: &pb.RemoveData{Sha256: versioncodec.Digest(r.secret), Reason: "personal data"}}}
	var index uint64
	removed := r.insistently("an erasure", func(ctx context.Context, n *Node) error {
		result, err := n.Propose(ctx, command)
		index = result.Index
		return errors.Join(err, result.Err())
	})
	return func() uint64 {
		removed()
		if r.failed() { // the request may still be running
			return 0
		}
		return index
	}
}

// awaitErased waits until every node reports the removal at an index as done, and then searches the disks (I30).
func (r *lossRun) awaitErased(index uint64) {
	r.await(2*time.Minute, "I30: every node erases the file", func() bool {
		return !slices.ContainsFunc(r.machines, func(m *machine) bool {
			return m.node.Store().State().DataRemovedAt() < index || len(m.node.RemovedData()) > 0
		})
	})
	for _, m := range r.machines {
		if place := m.find(r.secret); place != "" {
			r.report("I30: %s reports a file as erased, but has it in %s", m, place)
		}
	}
	r.storeSecret()
}

func (r *lossRun) storeSecret() {
	content, hash := dataFile(r.random.Uint64(), 200)
	r.secret = content
	r.insistently("storing a file", func(ctx context.Context, n *Node) error {
		if file := n.Store().State().DataFile(hash); file != nil && file.Complete() {
			return nil
		}
		if n.leading.Load() == nil { // only the leader stores files
			return ErrNotLeader
		}
		return storeFile(ctx, n, content)
	})()
}

func storeFile(ctx context.Context, leader *Node, content []byte) error {
	part := &pb.StoreData{Sha256: versioncodec.Digest(content), Size: int64(len(content)), Path: "environments/common/data/a.geojson", Data: versioncodec.Compress(content)}
	result, err := leader.Propose(ctx, Command{Term: leader.Status().Term, Payload: &pb.Payload{Command: &pb.Payload_StoreData{StoreData: part}}})
	return errors.Join(err, result.Err())
}

// find returns where a machine's disk has some bytes, or "".
func (m *machine) find(part []byte) (place string) {
	if m.disk != nil && m.disk.contains(part) {
		return "its log"
	}
	err := filepath.WalkDir(m.cfg.DataDirectory, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if bytes.Contains(content, part) {
			place = path
		}
		return err
	})
	if err != nil {
		return fmt.Sprint("a file that cannot be read: ", err)
	}
	return place
}
