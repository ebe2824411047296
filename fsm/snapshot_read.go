package fsm

import (
	"bytes"
	"io"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ReadSnapshot reads what WriteSnapshot wrote, to the end of r. The state has
// the hash that was written with it. It fails with ErrSnapshotDamaged if the
// file is cut off, altered or no snapshot, with ErrSnapshotFormat if another
// build has to read it, or with the error of the reader.
func ReadSnapshot(r io.Reader) (*State, error) { return readSnapshot(r, formats()) }

func readSnapshot(r io.Reader, f snapshotFormats) (*State, error) { return newFrameReader(r).state(f) }

func (in *frameReader) state(f snapshotFormats) (*State, error) {
	l := &loader{to: newChange(New(), Entry{}, nil), shared: sharedPolicies{}}
	info, err := in.scan(f, l.record)
	if err != nil {
		return nil, err
	}
	if !l.described(info) {
		return nil, corruptSnapshotError("its header does not describe its state")
	}
	s := l.to.commit()
	if s.Hash() != info.StateHash {
		return nil, corruptSnapshotError("its state does not have the hash that was written with it")
	}
	return s, nil
}

// loader fills an empty state with the records of a snapshot.
type loader struct {
	to     *change
	metas  int
	shared sharedPolicies
	// encoded is where records are encoded again, one after the other.
	encoded []byte
}

// described reports whether the header fits the state.
func (l *loader) described(info SnapshotInfo) bool {
	m := l.to.meta
	return l.metas == 1 && m.Format == info.StateFormat && m.ClusterID == info.ClusterID &&
		m.ClusterName == info.ClusterName && m.Index == info.Index && m.Term == info.Term &&
		m.Epoch == info.Epoch && m.Now == info.Time
}

func (l *loader) record(kind pb.SnapshotKind, body []byte) error {
	if kind == pb.SnapshotKind_SNAPSHOT_KIND_META {
		return l.meta(body)
	}
	for _, d := range declarations {
		if d.kind == kind {
			return d.of(&l.to.tables).load(l, body)
		}
	}
	return corruptSnapshotError("such records are not part of a state")
}

func (l *loader) meta(body []byte) error {
	l.metas++
	m, err := metaCodec.decode(body)
	if err != nil {
		return err
	}
	l.to.meta = *m
	return nil
}

// load adds a record of a snapshot to the table. It checks that encoding the record again gives the same bytes, because the
// state hash needs this.
func (t *table[T]) load(l *loader, body []byte) error {
	record := new(T)
	if err := t.schema.codec.read(body, record, l.shared); err != nil {
		return err
	}
	l.encoded = t.schema.codec.append(l.encoded[:0], record)
	if !bytes.Equal(l.encoded, body) {
		return corruptSnapshotError("it is not encoded as this build encodes it")
	}
	r := row{key: t.schema.key(record), value: record}
	if !t.schema.late {
		if t.schema.summary != nil {
			l.encoded = t.schema.summary(l.encoded[:0], record)
		}
		hash := memberHash(t.schema.id, r.key, l.encoded)
		r.hash = &hash
	}
	before := t.len()
	t.insert(r)
	if t.len() == before {
		return corruptSnapshotError("%q is there twice", r.key)
	}
	for i := range t.schema.indexes {
		if !t.schema.sparse && t.by(i).len() != t.len() {
			return corruptSnapshotError("%q is not the only one of its kind", r.key)
		}
	}
	return nil
}
