package cluster

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// These are the scenarios of TestLeaderLosses in which a node starts with outdated knowledge.

// missReplacements keeps a voter down while other voters are replaced under new names. It then starts without a leader, and
// is needed for a majority of the newest members.
func (r *lossRun) missReplacements(*machine) {
	away := seed.Pick(r.random, r.voting()...)
	r.powerOff(away)
	old := slices.DeleteFunc(r.voting(), func(m *machine) bool { return m == away })
	for _, replaced := range old[:1+r.random.IntN(len(old))] {
		successor := r.newMachine("")
		r.add(successor)
		r.await(time.Minute, "I14: a new voter is promoted while another is down", func() bool {
			leader := r.leading()
			return leader != nil && successor.isMemberAt(leader)
		})
		if r.failed() {
			return
		}
		r.remove(replaced, newRequest())()
		r.powerOff(replaced)
		r.machines = r.apart(replaced)
	}
	r.writesGoOn("after the replacements")
	others := slices.DeleteFunc(r.voting(), func(m *machine) bool { return m == away })
	lost := others[:len(r.voting())-(len(r.voting())/2+1)]
	r.sleep(time.Second) // the remaining ones get the last change of the members
	r.powerOff(lost...)
	r.sleep(r.between(0, 3*time.Second))
	r.begin(away)
	r.await(time.Minute, "I14: a connected majority of the newest members has a leader", func() bool {
		return r.leading() != nil && away.node.caughtUp.Load()
	})
	for _, m := range lost {
		r.begin(m)
	}
}

// restoreInPlace copies a running voter's disk, and later writes the copy over the same files, as cp -a does. The only peers
// that it finds have been down since then. It must not elect a leader with them (I3).
//
// Some disks are reverted whole, which nothing on them shows. There, a peer that knows better is in reach.
func (r *lossRun) restoreInPlace(*machine) {
	voters := r.voting()
	r.random.Shuffle(len(voters), func(i, j int) { voters[i], voters[j] = voters[j], voters[i] })
	m := voters[0]
	down := voters[1 : 1+(len(voters)-1)/2]
	witnesses := r.apart(voters[:1+len(down)]...)
	r.powerOff(down...)
	r.await(retryTimeout, "I14: the writes end", r.drain)
	r.sleep(3 * time.Second)
	old := r.copyOf(m)
	r.writesGoOn("after a copy was made")
	r.sleep(6 * time.Second) // the others learn how far its disk has come
	if r.failed() {
		return
	}
	r.powerOff(m)
	overwriteFiles(r, old.cfg.DataDirectory, m.cfg.DataDirectory)
	m.disk = old.disk
	if r.chance(0.3) {
		r.note("the whole disk of %s is reverted", m)
		r.must(identity.ClaimOrigin(m.cfg.DataDirectory))
		r.expectExit(m, "I3: a node does not vote on a reverted disk", errOldDisk)
	} else {
		r.note("the files of %s are restored in place", m)
		r.powerOff(witnesses...)
		r.must(r.launch(m))
		for _, peer := range down {
			r.begin(peer)
		}
		r.sleep(8 * time.Second)
		if m.cancel != nil && m.node.group.Enabled() {
			r.report("I3: %s takes part with files that were restored in place", m)
		}
		for _, peer := range witnesses {
			r.begin(peer)
		}
		r.awaitExit(m, "I3: a node does not vote on restored files", errOldDisk)
	}
	for _, peer := range down {
		r.begin(peer)
	}
	m.wipe()
	r.begin(m)
}

// overwriteFiles gives a directory the files of another. Those that both have keep their inodes.
func overwriteFiles(r *lossRun, from, to string) {
	r.must(os.RemoveAll(filepath.Join(to, storage.SnapshotFolder)))
	r.must(fs.WalkDir(os.DirFS(from), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.MkdirAll(filepath.Join(to, path), 0o700)
		}
		content, err := os.ReadFile(filepath.Join(from, path))
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, path), content, 0o600)
	}))
}

// failRecovery runs a recovery that fails before it has changed the members, as on a full disk.
func (r *lossRun) failRecovery(m *machine) {
	r.note("a recovery on %s fails", m)
	const noAddress = ""
	err := m.onFiles(func() error { return second(Recover(m.cfg.NodeID, m.cfg.DataDirectory, noAddress, m.cfg.Logger)) })
	if err == nil {
		r.report("a recovery succeeds without an address")
	}
}
