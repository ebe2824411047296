package identity

import (
	"fmt"
	"path/filepath"
	"uuid"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

const directoryFile = "incarnation"

// Identity distinguishes this data directory from a later one of the same node.
// A node that lost its log has forgotten its votes, and must not be taken for
// the node that cast them.
type Identity struct {
	directory *file[Directory]
	lineage   *file[Lineage]
}

// Directory describes a data directory.
type Directory struct {
	Incarnation string `json:"incarnation"`
	// ClusterID is empty until the cluster's first command was applied here.
	ClusterID string `json:"clusterId,omitempty"`
	// Started is set before raft runs in this directory for the first time. If
	// it is set and the log is empty, the log was lost.
	Started bool `json:"started,omitempty"`
	// Founders has the incarnations of the initial voters. This node accepts them until they are registered.
	Founders map[string]string `json:"founders,omitempty"`
	// Erased is the newest removal of a data file after which this node cleaned its disk, as an index of the log.
	Erased uint64 `json:"erased,omitempty"`
	// Checksum is that of the rest; builds before it wrote none.
	Checksum string `json:"checksum,omitempty"`
}

func (d Directory) sealed() Directory {
	d.Checksum = ""
	d.Checksum = checksumOf(d)
	return d
}

func (d Directory) complete() bool { return d.Incarnation != "" }
func (d Directory) unsealed() bool { return d.Checksum == "" }

// Open reads the files. It begins a new incarnation if there is no file,
// or if the log is gone.
func Open(directory string, hasState bool) (*Identity, error) {
	path := filepath.Join(directory, directoryFile)
	d, found, intact, err := read[Directory](path)
	if err != nil {
		return nil, err
	}
	if found && !intact {
		return nil, corruptFileError(path)
	}
	i := &Identity{directory: newFile(path, d)}
	if !found || (!hasState && d.Started) {
		err := i.Update(func(d *Directory) { *d = Directory{Incarnation: uuid.New().String(), Started: hasState} })
		if err != nil {
			return nil, err
		}
	}
	i.lineage, err = openLineage(directory, i.Directory().Incarnation)
	return i, err
}

// Read is like Open for a directory that took part in a cluster before, and writes nothing.
func Read(directory string) (*Identity, error) {
	path := filepath.Join(directory, directoryFile)
	d, found, intact, err := read[Directory](path)
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, fmt.Errorf("%w: %s belongs to no node yet", failure.ErrDataDirectory, directory)
	case !intact:
		return nil, corruptFileError(path)
	}
	i := &Identity{directory: newFile(path, d)}
	i.lineage, err = openLineage(directory, d.Incarnation)
	return i, err
}

func corruptFileError(path string) error {
	return fmt.Errorf("%w: %s is damaged: %s", failure.ErrDataDirectory, path, storage.JoinAnew)
}

// Of returns an identity that is on no disk, for tests.
func Of(d Directory, l Lineage) *Identity {
	return &Identity{directory: newFile("", d), lineage: newFile("", l)}
}

// Directory returns the description of this data directory.
func (i *Identity) Directory() Directory { return i.directory.get() }

// Update changes the description of this data directory, on disk first.
func (i *Identity) Update(change func(*Directory)) error {
	return i.directory.update(func(d *Directory) bool {
		change(d)
		return true
	})
}
