package fsm

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The layout of a snapshot is described in snapshot.proto.

const (
	snapshotMagic = "HONUASNP"
	// maxFrame bounds a record, bytes. The limits of versions allow much less. Memory is allocated only for bytes that are
	// really there.
	maxFrame = 1 << 30
)

// SnapshotInfo is the header of a snapshot.
type SnapshotInfo struct {
	// Format is the format of the file, and StateFormat that of the state in it.
	Format      uint32
	StateFormat uint32
	ClusterID   string
	ClusterName string
	// Index and Term are of the newest applied entry.
	Index uint64
	Term  uint64
	// Epoch counts restores from backups; 1 at first.
	Epoch uint64
	// Time is the replicated clock, Unix milliseconds.
	Time int64
	// Records counts the records by kind, such as "deployment".
	Records map[string]uint64
	// StateHash is the hash of the state inside (I11).
	StateHash [32]byte
	// Size is the size of the whole snapshot, in bytes.
	Size int64
	// MissingData are the data files that its versions need and that it does not carry, sorted by hash.
	MissingData []versioncodec.Reference
}

// ReadSnapshotInfo reads a snapshot to its end and checks it against its
// checksum, without building the state. The errors are those of ReadSnapshot.
func ReadSnapshotInfo(r io.Reader) (SnapshotInfo, error) {
	in := newFrameReader(r)
	missing := map[string]versioncodec.Reference{}
	in.skippedPart = func(hash string) { delete(missing, hash) }
	info, err := in.scan(formats(), func(kind pb.SnapshotKind, body []byte) error {
		if kind != pb.SnapshotKind_SNAPSHOT_KIND_DATA_FILE {
			return nil
		}
		if f := new(pb.DataFileRecord); proto.Unmarshal(body, f) == nil && f.GetDetached() && f.GetRefs() > 0 {
			missing[f.GetSha256()] = versioncodec.Reference{Path: f.GetPath(), SHA256: f.GetSha256(), Size: f.GetSize()}
		}
		return nil
	})
	if err != nil {
		return SnapshotInfo{}, err
	}
	for _, hash := range slices.Sorted(maps.Keys(missing)) {
		info.MissingData = append(info.MissingData, missing[hash])
	}
	return info, nil
}

// snapshotFormats is the formats that a build reads; it writes the newest.
type snapshotFormats struct {
	newest uint32
	// migrations lead from each older format to the one after it.
	migrations map[uint32]migration
}

// migration converts a record to the next format. It depends on nothing but the
// record, so that its result is the same on every node.
type migration func(kind pb.SnapshotKind, body []byte) ([]byte, error)

func formats() snapshotFormats { return snapshotFormats{newest: containerOf(FormatVersion)} }

// containerOf returns the format of the snapshot files for a state format. Every node can read the files of the others,
// because no node is older than the enabled format.
func containerOf(uint32) uint32 { return 1 }

// newerThan reports whether a snapshot has a later format than the enabled one. All builds return the same result,
// whether they can read the snapshot or not.
func newerThan(r io.Reader, enabledFormat uint32) bool {
	container, header := peekHeader(r) // whoever reads a damaged snapshot will say so
	return container > containerOf(enabledFormat) || header.GetStateFormat() > enabledFormat
}

// check refuses a format without a chain of migrations to the newest one.
func (f snapshotFormats) check(format uint32) error {
	if format > f.newest {
		return fmt.Errorf("%w: it is %d, this build reads up to %d: upgrade this node", ErrSnapshotFormat, format, f.newest)
	}
	for ; format < f.newest; format++ {
		if f.migrations[format] == nil {
			return fmt.Errorf("%w: this build no longer reads %d", ErrSnapshotFormat, format)
		}
	}
	return nil
}

func (f snapshotFormats) migrate(format uint32, kind pb.SnapshotKind, body []byte) ([]byte, error) {
	for ; format < f.newest; format++ {
		next, err := f.migrations[format](kind, body)
		if err != nil {
			return nil, fmt.Errorf("from format %d: %w", format, err)
		}
		body = next
	}
	return body, nil
}

// kindName returns the name of a kind for people.
func kindName(kind pb.SnapshotKind) string {
	return pinnedLower(strings.TrimPrefix(kind.String(), "SNAPSHOT_KIND_"))
}
