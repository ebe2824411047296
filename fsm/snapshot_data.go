package fsm

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A backup is a snapshot with the detached data files between its last record and its trailer. Whoever reads it as a
// snapshot checks them with the rest, and skips them.

// WriteBackup writes a state and the data files of its versions, except those that no node has. content writes one whole
// file. No file is held in memory.
func WriteBackup(w io.Writer, s *State, content func(io.Writer, *DataFile) error) error {
	f := newFrameWriter(w)
	f.state(s)
	parts := &dataPartWriter{to: f, compressor: versioncodec.NewCompressor()}
	for file := range tablesOf(s).dataFiles.all("") {
		if f.err == nil && file.Detached && file.Refs > 0 && !s.DataLost(file) {
			if err := parts.writeFile(file, content); err != nil {
				return fmt.Errorf("the backup cannot be written: data file %s: %w", file.Path, err)
			}
		}
	}
	return f.end(s)
}

// dataPartWriter cuts files into frames.
type dataPartWriter struct {
	to         *frameWriter
	compressor versioncodec.Compressor
	file       *DataFile
	pending    []byte
	written    int64
}

func (w *dataPartWriter) writeFile(file *DataFile, content func(io.Writer, *DataFile) error) error {
	w.file = file
	w.written = 0
	if err := content(w, file); err != nil {
		return err
	}
	if w.written != file.Size {
		return fmt.Errorf("%w: %d bytes, not %d", versioncodec.ErrSize, w.written, file.Size)
	}
	w.flush()
	return w.to.err
}

// Write implements io.Writer.
func (w *dataPartWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		if len(w.pending) == DataPart {
			w.flush()
		}
		n := min(len(rest), DataPart-len(w.pending))
		w.pending = append(w.pending, rest[:n]...)
		rest = rest[n:]
	}
	w.written += int64(len(p))
	return len(p), w.to.err
}

func (w *dataPartWriter) flush() {
	w.to.message(pb.SnapshotKind_SNAPSHOT_KIND_DATA_PART, &pb.BackupDataPart{Sha256: w.file.SHA256, Size: w.file.Size, Data: w.compressor.Compress(w.pending)})
	w.pending = w.pending[:0]
}

// ReadBackup reads a backup of any format, and hands each of its data files to store, which need not read it, and has to
// check its hash. In the state that it returns all files are detached. The errors are those of ReadSnapshot and of store.
func ReadBackup(r io.Reader, store func(hash string, size int64, content io.Reader) error) (*State, error) {
	in := newFrameReader(r)
	in.dataFile = store
	s, err := in.state(formats())
	if err != nil {
		return nil, err
	}
	c := newChange(s, Entry{Index: s.meta.Index, Term: s.meta.Term}, nil)
	for f := range tablesOf(s).dataFiles.all("") {
		if !f.Complete() || f.Detached {
			continue
		}
		parts := f.Parts
		err := store(f.SHA256, f.Size, &dataPartReader{left: f.Size, next: func() (part []byte, err error) {
			if len(parts) == 0 {
				return nil, corruptSnapshotError("data file %s ends early", f.SHA256)
			}
			part = parts[0]
			parts = parts[1:]
			return part, nil
		}})
		if err != nil {
			return nil, err
		}
		c.detach(f)
	}
	return c.commit(), nil
}

// readDataFile reads the file that begins with a frame, if anybody wants it.
func (in *frameReader) readDataFile(body []byte) error {
	if in.dataFile == nil && in.skippedPart == nil {
		return nil
	}
	part := &pb.BackupDataPart{}
	if proto.Unmarshal(body, part) != nil || part.GetSize() < 0 || !versioncodec.IsHash(part.GetSha256()) {
		return corruptSnapshotError("a part of a data file is not readable")
	}
	if in.dataFile == nil {
		in.skippedPart(part.GetSha256())
		return nil
	}
	hash := part.GetSha256()
	first := true
	content := &dataPartReader{left: part.GetSize(), next: func() ([]byte, error) {
		if first {
			first = false
			return part.GetData(), nil
		}
		kind, body, err := in.frame()
		if err == nil && (kind != pb.SnapshotKind_SNAPSHOT_KIND_DATA_PART || proto.Unmarshal(body, part) != nil || part.GetSha256() != hash) {
			err = corruptSnapshotError("data file %s ends early", hash)
		}
		return part.GetData(), err
	}}
	if err := in.dataFile(hash, part.GetSize(), content); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, content)
	return err
}

// dataPartReader unpacks a file part by part.
type dataPartReader struct {
	next func() ([]byte, error)
	// left is the number of bytes in the parts to come.
	left int64
	raw  []byte
}

// Read implements io.Reader.
func (r *dataPartReader) Read(p []byte) (int, error) {
	if len(r.raw) == 0 {
		if r.left <= 0 {
			return 0, io.EOF
		}
		packed, err := r.next()
		if err != nil {
			return 0, err
		}
		r.raw, err = versioncodec.Decompress(packed, min(DataPart, r.left), DataPart)
		if err != nil {
			return 0, corruptSnapshotError("a part of a data file cannot be unpacked: %v", err)
		}
		r.left -= int64(len(r.raw))
	}
	n := copy(p, r.raw)
	r.raw = r.raw[n:]
	return n, nil
}

// VerifySnapshot checks a snapshot or backup by what all formats share, later ones too: its first bytes, and the checksum
// at its end. It returns its size.
func VerifySnapshot(r io.Reader) (size int64, err error) {
	in := newFrameReader(r)
	start, err := in.take(len(snapshotMagic))
	if err != nil {
		return 0, err
	}
	if !bytes.Equal(start, []byte(snapshotMagic)) {
		return 0, corruptSnapshotError("it does not begin as a snapshot does")
	}
	for {
		ahead, err := in.in.Peek(in.in.Size())
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, snapshotReadError(err)
		}
		if len(ahead) <= sha256.Size {
			err := in.end()
			return in.size, err
		}
		if _, err := in.take(len(ahead) - sha256.Size); err != nil {
			return 0, err
		}
	}
}

// ErrDetached means that the bytes of a data file are on the disks of the nodes, and not in the state.
var ErrDetached = errors.New("the data file is not in the state")
