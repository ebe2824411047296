package auditarchive

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/internal/platform/durable"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// segmentName has the first and the last sequence number. The padding sorts the names by age.
const segmentName = "%012d-%012d.pb.gz"

// maxSegmentBytes limits the unpacked size of a segment, so that a damaged one cannot exhaust the memory.
const maxSegmentBytes = 16 << 20

// segment is one file of the archive.
type segment struct {
	path        string
	first, last uint64
	size        int64
}

// listSegments returns the segments in a directory, the oldest first. It ignores other files.
func listSegments(directory string) (all []segment, err error) {
	entries, err := os.ReadDir(directory)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		s := segment{path: filepath.Join(directory, entry.Name())}
		_, _ = fmt.Sscanf(entry.Name(), segmentName, &s.first, &s.last) // the next line checks the result
		if entry.Name() != fmt.Sprintf(segmentName, s.first, s.last) {
			continue
		}
		if info, err := entry.Info(); err == nil { // else it was deleted meanwhile
			s.size = info.Size()
			all = append(all, s)
		}
	}
	return all, err
}

// lastOf returns the sequence number of the newest record, or 0.
func lastOf(segments []segment) uint64 {
	if len(segments) == 0 {
		return 0
	}
	return segments[len(segments)-1].last
}

func writeSegment(directory string, page *pb.ListArchivedAuditRecordsResponse) (segment, error) {
	s := segment{first: page.GetFirstSequence(), last: page.GetLastSequence()}
	s.path = filepath.Join(directory, fmt.Sprintf(segmentName, s.first, s.last))
	encoded, err := proto.Marshal(page)
	if err != nil {
		return s, err
	}
	if err := (durable.Files{FS: durable.Disk{}}).RecreateDirectory(directory); err != nil {
		return s, err
	}
	err = durable.Write(s.path, func(file durable.File) error {
		packer := gzip.NewWriter(file)
		if _, err := packer.Write(encoded); err != nil {
			return err
		}
		if err := packer.Close(); err != nil {
			return err
		}
		s.size, err = file.Seek(0, io.SeekCurrent)
		return err
	})
	return s, err
}

func (s segment) read() (*pb.ListArchivedAuditRecordsResponse, error) {
	file, err := os.Open(s.path)
	if err != nil {
		return nil, err
	}
	defer file.Close() //nolint:errcheck // it was only read
	unpacker, err := gzip.NewReader(file)
	if err != nil {
		return nil, err
	}
	encoded, err := io.ReadAll(io.LimitReader(unpacker, maxSegmentBytes))
	if err != nil {
		return nil, err
	}
	page := &pb.ListArchivedAuditRecordsResponse{}
	if err := proto.Unmarshal(encoded, page); err != nil {
		return nil, err
	}
	if page.GetFirstSequence() != s.first || page.GetLastSequence() != s.last {
		return nil, errors.New("the file has other records than its name says")
	}
	return page, nil
}
