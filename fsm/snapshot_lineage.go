package fsm

import (
	"bytes"
	"encoding/binary"
	"io"

	"google.golang.org/protobuf/proto"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// peekHeader reads the start of a snapshot of any format. container is 0 if r is no snapshot, and header is nil if it
// cannot be read.
func peekHeader(r io.Reader) (container uint32, header *pb.SnapshotHeader) {
	in := newFrameReader(r)
	start, err := in.take(len(snapshotMagic) + 4)
	if err != nil || string(start[:len(snapshotMagic)]) != snapshotMagic {
		return 0, nil
	}
	container = binary.BigEndian.Uint32(start[len(snapshotMagic):])
	header = &pb.SnapshotHeader{}
	if _, body, err := in.frame(); err != nil || proto.Unmarshal(body, header) != nil {
		return container, nil
	}
	return container, header
}

// SnapshotCluster returns the id of the cluster that wrote a snapshot, also of a later format. It returns "" if r does
// not start as a snapshot does.
func SnapshotCluster(r io.Reader) string {
	_, header := peekHeader(r)
	return header.GetClusterId()
}

// SnapshotContinues reports whether the audit log of one snapshot has the newest record of an earlier one. That is so
// after a new cluster has restored the earlier snapshot, although their cluster ids differ.
func SnapshotContinues(later, earlier io.Reader) (continues bool, err error) {
	var newest []byte
	if err := scanAuditHashes(earlier, func(hash []byte) { newest = hash }); err != nil {
		return false, err
	}
	err = scanAuditHashes(later, func(hash []byte) { continues = continues || bytes.Equal(hash, newest) })
	return continues && err == nil, err
}

// scanAuditHashes passes the hash of each audit record in a snapshot to visit, the oldest first.
func scanAuditHashes(r io.Reader, visit func(hash []byte)) error {
	_, err := newFrameReader(r).scan(formats(), func(kind pb.SnapshotKind, body []byte) error {
		if kind != pb.SnapshotKind_SNAPSHOT_KIND_AUDIT {
			return nil
		}
		var record pb.AuditEntryRecord
		if err := proto.Unmarshal(body, &record); err != nil {
			return err
		}
		visit(record.GetHash())
		return nil
	})
	return err
}
