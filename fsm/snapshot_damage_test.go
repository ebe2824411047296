package fsm

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// No part of a snapshot can be lost, or altered, without being noticed.
func TestDamageIsNoticed(t *testing.T) {
	data := written(t, populated(1))
	for n := range data {
		if _, err := ReadSnapshot(bytes.NewReader(data[:n])); !errors.Is(err, ErrSnapshotDamaged) {
			t.Fatalf("cut to %d of %d bytes the error is %v", n, len(data), err)
		}
	}
	for n := range data {
		altered := bytes.Clone(data)
		altered[n] ^= 1 << (n % 8)
		_, err := ReadSnapshot(bytes.NewReader(altered))
		if !errors.Is(err, ErrSnapshotDamaged) && !errors.Is(err, ErrSnapshotFormat) {
			t.Fatalf("with byte %d of %d altered the error is %v", n, len(data), err)
		}
		if _, err := ReadSnapshotInfo(bytes.NewReader(altered)); err == nil {
			t.Fatalf("with byte %d of %d altered it is described", n, len(data))
		}
	}
}

// sealed returns a snapshot of an empty state with other frames in it, and with
// a checksum that matches.
func sealed(t *testing.T, s *State, frames func(*frameWriter)) []byte {
	t.Helper()
	var b bytes.Buffer
	f := newFrameWriter(&b)
	f.header(s)
	frames(f)
	f.trailer(s)
	if f.err != nil {
		t.Fatal(f.err)
	}
	return b.Bytes()
}

// A snapshot with wrong records is refused even if its checksum is right.
func TestReadSnapshotRefuses(t *testing.T) {
	empty := New()
	meta := func(f *frameWriter) { writeRecord(f, pb.SnapshotKind_SNAPSHOT_KIND_META, metaCodec, &empty.meta) }
	hold := func(f *frameWriter) {
		writeRecord(f, pb.SnapshotKind_SNAPSHOT_KIND_HOLD, holdCodec, &Hold{Environment: "production", Digest: "d"})
	}
	request := func(f *frameWriter, r Request) {
		writeRecord(f, pb.SnapshotKind_SNAPSHOT_KIND_REQUEST, requestCodec, &r)
	}
	newer := New()
	newer.meta.Format = FormatVersion + 1
	other := New()
	other.meta.ClusterID = "another"
	unnumbered := New()
	unnumbered.meta.Format = 0
	c := newChange(New(), Entry{}, nil)
	c.holds.put(&Hold{Environment: "production", Digest: "d"})
	held := c.commit()
	having := func(deployments ...*Deployment) []byte {
		c := newChange(New(), Entry{}, nil)
		for _, d := range deployments {
			c.deployments.put(d)
		}
		return written(t, c.commit())
	}
	// again returns an altered snapshot of a state with a hold, with a checksum that matches.
	again := func(alter func([]byte)) []byte {
		data := written(t, held)
		data = data[:len(data)-sha256.Size]
		alter(data)
		sum := sha256.Sum256(data)
		return append(data, sum[:]...)
	}
	tests := map[string]struct {
		data []byte
		want error
	}{
		"nothing":              {nil, ErrSnapshotDamaged},
		"a snapshot twice":     {append(written(t, empty), written(t, empty)...), ErrSnapshotDamaged},
		"no meta":              {sealed(t, empty, func(*frameWriter) {}), ErrSnapshotDamaged},
		"meta twice":           {sealed(t, empty, func(f *frameWriter) { meta(f); meta(f) }), ErrSnapshotDamaged},
		"a newer state":        {written(t, newer), ErrSnapshotFormat},
		"another's header":     {sealed(t, other, meta), ErrSnapshotDamaged},
		"an unknown kind":      {sealed(t, empty, func(f *frameWriter) { meta(f); f.frame(99, nil); f.records++ }), ErrSnapshotDamaged},
		"a second header":      {sealed(t, empty, func(f *frameWriter) { meta(f); f.header(empty) }), ErrSnapshotDamaged},
		"a state of no format": {written(t, unnumbered), ErrSnapshotFormat},
		"another beginning":    {again(func(data []byte) { data[0]++ }), ErrSnapshotDamaged},
		"another first frame":  {again(func(data []byte) { data[len(snapshotMagic)+4] = byte(pb.SnapshotKind_SNAPSHOT_KIND_META) }), ErrSnapshotDamaged},
		"kinds out of order":   {sealed(t, held, func(f *frameWriter) { hold(f); meta(f) }), ErrSnapshotDamaged},
		"a record twice":       {sealed(t, held, func(f *frameWriter) { meta(f); hold(f); hold(f) }), ErrSnapshotDamaged},
		"a record in another form": {sealed(t, held, func(f *frameWriter) {
			meta(f)
			f.frame(pb.SnapshotKind_SNAPSHOT_KIND_HOLD, appendVarint(holdCodec.append(nil, &Hold{Environment: "production", Digest: "d"}), 6, 0))
			f.records++
		}), ErrSnapshotDamaged},
		"a record not hashed": {sealed(t, empty, func(f *frameWriter) { meta(f); hold(f) }), ErrSnapshotDamaged},
		"a wrong count":       {sealed(t, empty, func(f *frameWriter) { meta(f); f.records++ }), ErrSnapshotDamaged},
		"a broken record": {sealed(t, empty, func(f *frameWriter) {
			meta(f)
			f.frame(pb.SnapshotKind_SNAPSHOT_KIND_HOLD, []byte{0xff})
			f.records++
		}), ErrSnapshotDamaged},
		"two deployments of one content": {having(&Deployment{ID: "a", Ordinal: 1}, &Deployment{ID: "b", Ordinal: 2}), ErrSnapshotDamaged},
		"two deployments of one age":     {having(&Deployment{ID: "a", Commit: "c1"}, &Deployment{ID: "b", Commit: "c2"}), ErrSnapshotDamaged},
		"two requests of one age": {sealed(t, empty, func(f *frameWriter) {
			meta(f)
			request(f, Request{ID: "a", Ordinal: 1})
			request(f, Request{ID: "b", Ordinal: 1})
		}), ErrSnapshotDamaged},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			if _, err := ReadSnapshot(bytes.NewReader(test.data)); !errors.Is(err, test.want) {
				t.Errorf("the error is %v, want %v", err, test.want)
			}
		})
	}
}

// A snapshot whose hash is too short is damaged. A damaged header does not mean that the format is later than this build's.
func TestLyingFrames(t *testing.T) {
	var b bytes.Buffer
	f := newFrameWriter(&b)
	s := New()
	f.header(s)
	writeRecord(f, pb.SnapshotKind_SNAPSHOT_KIND_META, metaCodec, &s.meta)
	f.message(pb.SnapshotKind_SNAPSHOT_KIND_TRAILER, &pb.SnapshotTrailer{Records: f.records, StateHash: []byte("short")})
	if err := f.out.Flush(); err != nil {
		t.Fatal(err)
	}
	b.Write(f.sum.Sum(nil))
	if _, err := ReadSnapshot(&b); !errors.Is(err, ErrSnapshotDamaged) {
		t.Errorf("with a short hash the error is %v", err)
	}
	for garbage, later := range map[string]bool{"": true, "\xff": false} {
		f = newFrameWriter(&b)
		f.write(binary.BigEndian.AppendUint32([]byte(snapshotMagic), 1))
		f.frame(pb.SnapshotKind_SNAPSHOT_KIND_HEADER, append([]byte{8, 9}, garbage...)) // its first field, the state's format, is 9
		if err := f.out.Flush(); err != nil {
			t.Fatal(err)
		}
		if newerThan(&b, 3) != later {
			t.Errorf("followed by %q it is newer: %t", garbage, !later)
		}
		b.Reset()
	}
}

func TestUnknownFormatIsNamed(t *testing.T) {
	for _, format := range []uint32{0, 2, 1 << 31} {
		data := written(t, New())
		binary.BigEndian.PutUint32(data[len(snapshotMagic):], format)
		if _, err := ReadSnapshot(bytes.NewReader(data)); !errors.Is(err, ErrSnapshotFormat) {
			t.Errorf("of format %d the error is %v", format, err)
		}
	}
}

// A wrong length takes no memory, because memory grows only with the bytes that
// follow.
func TestLyingLengthTakesNoMemory(t *testing.T) {
	start := binary.BigEndian.AppendUint32([]byte(snapshotMagic), 1)
	data := binary.AppendUvarint(append(start, byte(pb.SnapshotKind_SNAPSHOT_KIND_HEADER)), maxFrame)
	in := newFrameReader(bytes.NewReader(data))
	if _, err := in.header(formats()); !errors.Is(err, ErrSnapshotDamaged) {
		t.Fatalf("the error is %v", err)
	}
	if cap(in.buf) > 4<<20 {
		t.Errorf("%d bytes were taken", cap(in.buf))
	}
	beyond := binary.AppendUvarint(append(start, byte(pb.SnapshotKind_SNAPSHOT_KIND_HEADER)), maxFrame+1)
	endless := append(append(start, byte(pb.SnapshotKind_SNAPSHOT_KIND_HEADER)), bytes.Repeat([]byte{0xff}, binary.MaxVarintLen64)...)
	for _, data := range [][]byte{beyond, endless} {
		if _, err := ReadSnapshot(bytes.NewReader(data)); !errors.Is(err, ErrSnapshotDamaged) || !strings.Contains(err.Error(), "length") {
			t.Errorf("beyond the bound the error is %v", err)
		}
	}
}

// FuzzReadSnapshot checks that bytes which can be read as a snapshot are
// written as one with the same state.
func FuzzReadSnapshot(f *testing.F) {
	f.Add(written(f, New()))
	whole := written(f, populated(1))
	f.Add(whole)
	f.Add(whole[:len(whole)/2])
	f.Add(binary.BigEndian.AppendUint32([]byte(snapshotMagic), 1))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := ReadSnapshot(bytes.NewReader(data))
		if err != nil {
			return
		}
		again, err := ReadSnapshot(bytes.NewReader(written(t, s)))
		if err != nil {
			t.Fatalf("what was written cannot be read: %v", err)
		}
		if again.Hash() != s.Hash() {
			t.Fatal("the hashes differ")
		}
	})
}
