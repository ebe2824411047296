package identity

import (
	"path/filepath"
	"uuid"
)

// LineageFile is a file of its own. Older builds refuse unknown members in the file of the incarnation, and could not
// be installed again.
const LineageFile = "lineage.json"

// Lineage says to which node and which timeline a data directory belongs, and which process uses it.
type Lineage struct {
	// Incarnation is the incarnation to which the file belongs. The file does not count for another one, because older
	// builds begin a new incarnation without removing it.
	Incarnation string `json:"incarnation"`
	// NodeID is the id under which the cluster knows this data directory.
	NodeID string `json:"nodeId,omitempty"`
	// ClusterID is known before the first command of the cluster. The bootstrapping node creates it before raft starts, and
	// all others store it before their raft port opens.
	ClusterID string `json:"clusterId,omitempty"`
	// FirstFormat is the newest format that all initial voters supported, or 0 if one of them did not report it.
	FirstFormat uint32 `json:"firstFormat,omitempty"`
	// Recovery is the number of recoveries in this timeline, and RecoveryID the id of the last one.
	Recovery   uint64 `json:"recovery,omitempty"`
	RecoveryID string `json:"recoveryId,omitempty"`
	// Start counts the processes that began on this directory, StartID names the last one.
	Start   uint64 `json:"start,omitempty"`
	StartID string `json:"startId,omitempty"`
	// CopyOf is set if the directory was found to be a copy. It names the process of the original, and no process
	// starts on the copy again.
	CopyOf string `json:"copyOf,omitempty"`
	// Checksum is that of the rest.
	Checksum string `json:"checksum"`
}

func (l Lineage) sealed() Lineage {
	l.Checksum = ""
	l.Checksum = checksumOf(l)
	return l
}

func (l Lineage) complete() bool { return l.Incarnation != "" }
func (Lineage) unsealed() bool   { return false }

// openLineage reads what a directory holds of an incarnation.
func openLineage(directory, incarnation string) (*file[Lineage], error) {
	path := filepath.Join(directory, LineageFile)
	l, found, intact, err := read[Lineage](path)
	if err != nil {
		return nil, err
	}
	if found && !intact {
		return nil, corruptFileError(path)
	}
	if l.Incarnation != incarnation {
		l = Lineage{Incarnation: incarnation}
	}
	return newFile(path, l), nil
}

// Lineage returns the lineage of this directory.
func (i *Identity) Lineage() Lineage { return i.lineage.get() }

// UpdateLineage changes the lineage, on disk first.
func (i *Identity) UpdateLineage(change func(*Lineage)) error {
	return i.lineage.update(func(l *Lineage) bool {
		before := *l
		change(l)
		return *l != before
	})
}

// BeginTimeline records a recovery. From then on, the nodes of the earlier timeline are rejected. lastTerm is the term
// of the last entry that the new timeline has of the earlier one.
func (i *Identity) BeginTimeline(lastTerm uint64) error {
	return i.UpdateLineage(func(l *Lineage) {
		l.Recovery++
		l.RecoveryID = nextRecoveryID(l.RecoveryID, lastTerm)
	})
}

// Begin stores the number and id of a new process, before another node hears of it.
func (i *Identity) Begin(nodeID string) error {
	return i.UpdateLineage(func(l *Lineage) {
		l.NodeID = nodeID
		l.Start++
		l.StartID = uuid.New().String()
	})
}
