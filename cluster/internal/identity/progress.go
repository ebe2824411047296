package identity

import (
	"log/slog"
	"maps"
	"path/filepath"
	"sync"
)

const progressFile = "peers.json"

// Position is the newest term and index on a disk. Raft writes both before it responds, so they only go back if the disk
// was replaced by an older copy.
type Position struct {
	Term uint64 `json:"term"`
	// Index is the index of an entry that was in the log and is committed.
	Index uint64 `json:"index"`
}

// peer is the position of a peer's data directory.
type peer struct {
	Incarnation string `json:"incarnation"`
	Position
	// Checksum is that of the rest and of the peer's id, in the file alone; builds before it wrote none.
	Checksum string `json:"checksum,omitempty"`
}

// peers are the positions of the peers, by id. Each has a checksum of its own.
type peers map[string]peer

func (p peers) sealed() peers {
	all := make(peers, len(p))
	for id, one := range p {
		one.Checksum = ""
		one.Checksum = checksumOf(peers{id: one})
		all[id] = one
	}
	return all
}

func (p peers) complete() bool { return p != nil }

func (p peers) unsealed() bool {
	for _, one := range p {
		if one.Checksum != "" {
			return false
		}
	}
	return true
}

// Progress remembers the disk position of each peer. A peer that comes back
// with an earlier one runs on an older copy of its disk. It has forgotten
// votes, and entries that were acknowledged because of it.
type Progress struct {
	path string

	mu      sync.Mutex
	peers   peers
	changed bool
	// saved is what this process wrote last.
	saved peers
}

// OpenProgress reads the file. It ignores a damaged one, because the other peers know the same, and a number that is
// too high would make a peer give up a good disk.
func OpenProgress(directory string, log *slog.Logger) (*Progress, error) {
	p := &Progress{path: filepath.Join(directory, progressFile), peers: peers{}}
	known, found, intact, err := read[peers](p.path)
	if err != nil {
		return nil, err
	}
	if found && !intact {
		log.Warn("the file with the peers' log positions is corrupt; resetting it", "file", p.path)
		return p, nil
	}
	for id, one := range known {
		one.Checksum = ""
		p.peers[id] = one
	}
	return p, nil
}

// Note remembers a position if it is higher than the known one. For another
// incarnation it replaces the known one.
func (p *Progress) Note(id, incarnation string, s Position) {
	if id == "" || incarnation == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	known := p.peers[id]
	if known.Incarnation != incarnation {
		known = peer{Incarnation: incarnation}
	}
	next := known
	next.Term = max(known.Term, s.Term)
	next.Index = max(known.Index, s.Index)
	if next != p.peers[id] {
		p.peers[id] = next
		p.changed = true
	}
}

// Of returns the known position of a node's data directory, or zero.
func (p *Progress) Of(id, incarnation string) Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.peers[id]; known.Incarnation == incarnation {
		return known.Position
	}
	return Position{}
}

// Forget drops the position of a node.
func (p *Progress) Forget(id string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, known := p.peers[id]; known {
		delete(p.peers, id)
		p.changed = true
	}
}

// maxUnsaved is how many entries a saved position may lack if none of them matters.
const maxUnsaved = 20

// Covers reports whether the file lacks nothing but a few entries after an index.
func (p *Progress) Covers(index uint64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.EqualFunc(p.saved, p.peers, func(saved, now peer) bool {
		sameVotes := saved.Incarnation == now.Incarnation && saved.Term == now.Term
		return sameVotes && saved.Index >= min(index, now.Index) && now.Index <= saved.Index+maxUnsaved
	})
}

// Save writes what changed since it was last written.
func (p *Progress) Save() error {
	p.mu.Lock()
	changed := p.changed
	known := maps.Clone(p.peers)
	p.changed = false
	p.mu.Unlock()
	if !changed {
		return nil
	}
	err := write(p.path, known)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.changed = true
		return err
	}
	p.saved = known
	return nil
}
