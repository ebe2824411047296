package delta

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func sectionOf(content []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))
}

// encode returns the segments of a file from options.Offset on.
func encode(t testing.TB, file []byte, options Options) (segments []Segment) {
	t.Helper()
	encoder := new(Codec).NewEncoder(options, func(s Segment) error {
		s.Data = bytes.Clone(s.Data)
		segments = append(segments, s)
		return nil
	})
	for part := range slices.Chunk(file[options.Offset:], 50_000) {
		if _, err := encoder.Write(part); err != nil {
			t.Fatal(err)
		}
	}
	if err := encoder.Flush(); err != nil {
		t.Fatal(err)
	}
	return segments
}

// decode returns the content of the segments up to the first error.
func decode(base []byte, segments []Segment) (file []byte, err error) {
	decoder := new(Codec).NewDecoder(bytes.NewReader(base))
	for _, s := range segments {
		content, err := decoder.Decode(s)
		if err != nil {
			return file, err
		}
		file = append(file, content...)
	}
	return file, nil
}

// transfer checks that a file arrives, and returns about how many bytes that takes.
func transfer(t testing.TB, base, file []byte, offset int) (sent int) {
	t.Helper()
	const headerBytes = 32
	segments := encode(t, file, Options{Offset: int64(offset), Compress: true, Base: sectionOf(base)})
	got, err := decode(base, segments)
	if err != nil || !bytes.Equal(got, file[offset:]) {
		t.Fatalf("%d of %d bytes arrived, or wrong ones: %v", len(got), len(file)-offset, err)
	}
	for _, s := range segments {
		sent += headerBytes + len(s.Data)
	}
	return sent
}

func noise(random *rand.Rand, size int) []byte {
	content := make([]byte, 0, size+8)
	for len(content) < size {
		content = binary.LittleEndian.AppendUint64(content, random.Uint64())
	}
	return content[:size]
}

// textRows returns features of about 120 bytes, half of which are the same in every row.
func textRows(random *rand.Rand, count int) [][]byte {
	const feature = `{"type":"Feature","properties":{"value":%d},"geometry":{"type":"Point","coordinates":[7.%07d,51.%07d]}},` + "\n"
	rows := make([][]byte, count)
	for i := range rows {
		rows[i] = fmt.Appendf(nil, feature, random.IntN(1e6), random.IntN(1e7), random.IntN(1e7))
	}
	return rows
}

// binaryRows returns rows of 100 to 500 bytes that do not compress.
func binaryRows(random *rand.Rand, count int) [][]byte {
	rows := make([][]byte, count)
	for i := range rows {
		rows[i] = noise(random, 100+random.IntN(400))
	}
	return rows
}

func concatenated(rows [][]byte) []byte { return bytes.Join(rows, nil) }

// numbered puts a record number before each row, as a Shapefile does.
func numbered(rows [][]byte) (file []byte) {
	for i, row := range rows {
		file = append(binary.BigEndian.AppendUint32(file, uint32(i+1)), row...)
	}
	return file
}

// paged fills pages of 4 KiB from their end, and lists the rows' offsets at their start, as SQLite does.
func paged(rows [][]byte) (file []byte) {
	const pageBytes = 4096
	for len(rows) > 0 {
		page := make([]byte, pageBytes)
		free := pageBytes
		for listed := 0; len(rows) > 0 && listed+2+len(rows[0]) <= free; listed += 2 {
			free -= len(rows[0])
			copy(page[free:], rows[0])
			binary.BigEndian.PutUint16(page[listed:], uint16(free))
			rows = rows[1:]
		}
		file = append(file, page...)
	}
	return file
}

// inTenPlaces replaces ten rows by what change returns for each.
func inTenPlaces(change func(row []byte) [][]byte) func([][]byte) [][]byte {
	return func(rows [][]byte) (changed [][]byte) {
		tenth := len(rows) / 10
		for i, row := range rows {
			if i%tenth == tenth/2 {
				changed = append(changed, change(row)...)
			} else {
				changed = append(changed, row)
			}
		}
		return changed
	}
}

func TestChangedRowsCostASmallShareOfTheFile(t *testing.T) {
	layouts := []struct {
		name       string
		rows       func(*rand.Rand, int) [][]byte
		file       func([][]byte) []byte
		maxPercent int
	}{
		{"text", textRows, concatenated, 1},
		{"numbered records", binaryRows, numbered, 2},
		{"pages", binaryRows, paged, 3},
	}
	changes := map[string]func([][]byte) [][]byte{
		"edited":             inTenPlaces(func(row []byte) [][]byte { return [][]byte{slices.Concat(row[:50], []byte("77"), row[51:])} }),
		"inserted":           inTenPlaces(func(row []byte) [][]byte { return [][]byte{bytes.ToUpper(row), row} }),
		"deleted":            inTenPlaces(func([]byte) [][]byte { return nil }),
		"first half deleted": func(rows [][]byte) [][]byte { return rows[len(rows)/2:] },
	}
	for _, layout := range layouts {
		for _, count := range []int{4000, 20_000} {
			rows := layout.rows(rand.New(rand.NewPCG(1, 2)), count)
			base := layout.file(rows)
			for name, change := range changes {
				file := layout.file(change(rows))
				if sent := transfer(t, base, file, 0); 100*sent > layout.maxPercent*len(file) {
					t.Errorf("%s, %d rows, %s: %d of %d bytes were sent", layout.name, count, name, sent, len(file))
				}
			}
		}
	}
}

func TestMovedContentIsFoundBeyondTheFirstStepOfTheIndex(t *testing.T) {
	base := noise(rand.New(rand.NewPCG(1, 2)), indexStepBytes+(2<<20))
	file := slices.Concat(base[indexStepBytes+12345:], base[:1<<20])
	if sent := transfer(t, base, file, 0); sent > 3*blockBytes {
		t.Errorf("%d of %d bytes were sent", sent, len(file))
	}
}

func TestBaseIsFoundAgainAfterALargeInsertion(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	base := noise(random, 2<<20)
	inserted := noise(random, (patience+3)*blockBytes)
	if sent := transfer(t, base, slices.Concat(inserted, base), 0); sent > len(inserted)+8*blockBytes {
		t.Errorf("%d bytes were sent for %d new ones", sent, len(inserted))
	}
}

func TestResumedTransferStillUsesTheBase(t *testing.T) {
	base := noise(rand.New(rand.NewPCG(1, 2)), 2<<20)
	file := slices.Concat(make([]byte, 300_000), base)
	if sent := transfer(t, base, file, 1<<20); sent > 1000 {
		t.Errorf("%d bytes were sent", sent)
	}
}

func TestOnlyCompressibleBlocksAreCompressed(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := concatenated(textRows(random, 5000))
	if sent := transfer(t, nil, text, 0); 2*sent > len(text) {
		t.Errorf("%d of %d bytes of text were sent", sent, len(text))
	}
	isEncoded := func(s Segment) bool { return s.Compressed || s.Base != Range{} }
	if slices.ContainsFunc(encode(t, noise(random, 3*blockBytes), Options{Compress: true}), isEncoded) {
		t.Error("noise was compressed")
	}
	if slices.ContainsFunc(encode(t, text, Options{}), isEncoded) {
		t.Error("a receiver that did not ask for it gets compressed segments")
	}
}

func TestRandomEditsArrive(t *testing.T) {
	seed.Run(t, 200, func(t *testing.T, random *rand.Rand) {
		base := seed.Pick(random, noise(random, 300_000), concatenated(textRows(random, 2000)), make([]byte, 200_000))
		base = base[:random.IntN(len(base))>>random.IntN(8)]
		var file []byte
		for range random.IntN(6) {
			from := random.IntN(len(base) + 1)
			file = append(file, base[from:from+random.IntN(len(base)-from+1)]...)
			file = append(file, noise(random, random.IntN(1<<random.IntN(18)))...)
		}
		transfer(t, base, file, random.IntN(2)*random.IntN(len(file)+1))
	})
}

// I30: whichever copy of the base is damaged, only bytes of the new file are written.
func TestDamagedBaseIsNoticedBeforeItsBytesAreUsed(t *testing.T) {
	base := noise(rand.New(rand.NewPCG(1, 2)), 3<<20)
	const edit = 2 << 20
	file := slices.Concat(base[:edit], []byte("inserted"), base[edit:])
	flipped := func(at int) []byte { return slices.Concat(base[:at], []byte{^base[at]}, base[at+1:]) }
	for name, damaged := range map[string][]byte{
		"in a copy": flipped(1 << 20), "in a dictionary": flipped(edit + 100), "truncated": base[:edit+1], "empty": nil,
	} {
		for side, bases := range map[string][2][]byte{"sender": {damaged, base}, "receiver": {base, damaged}} {
			got, err := decode(bases[1], encode(t, file, Options{Compress: true, Base: sectionOf(bases[0])}))
			complete := err == nil && len(got) == len(file)
			if !bytes.HasPrefix(file, got) || (!complete && !errors.Is(err, ErrBase)) {
				t.Errorf("%s, at the %s: %d bytes, %v", name, side, len(got), err)
			}
		}
	}
}

// vanishing is a base that can be read a number of times.
type vanishing struct {
	io.ReaderAt
	reads int
}

func (v *vanishing) ReadAt(p []byte, offset int64) (int, error) {
	v.reads--
	if v.reads < 0 {
		return 0, io.ErrClosedPipe
	}
	return v.ReaderAt.ReadAt(p, offset)
}

func TestSenderContinuesWithoutABaseThatVanishes(t *testing.T) {
	base := noise(rand.New(rand.NewPCG(1, 2)), 4*blockBytes)
	file := slices.Concat(base[:100_000], []byte("inserted"), base[100_000:])
	for reads := range 8 {
		flaky := io.NewSectionReader(&vanishing{bytes.NewReader(base), reads}, 0, int64(len(base)))
		if got, err := decode(base, encode(t, file, Options{Compress: true, Base: flaky})); err != nil || !bytes.Equal(got, file) {
			t.Errorf("after %d reads: %d bytes, %v", reads, len(got), err)
		}
	}
}

func TestMalformedSegmentsAreRefused(t *testing.T) {
	compressor, err := zstd.NewWriter(nil, zstd.WithZeroFrames(true))
	if err != nil {
		t.Fatal(err)
	}
	for name, segment := range map[string]Segment{
		"empty":           {},
		"empty frame":     {Compressed: true, Data: compressor.EncodeAll(nil, nil)},
		"no frame":        {Compressed: true, Data: []byte("text")},
		"huge frame":      {Compressed: true, Data: compressor.EncodeAll(make([]byte, windowBytes+1), nil)},
		"negative offset": {Base: Range{Offset: -1, Length: 1}},
		"negative length": {Base: Range{Length: -1}},
		"huge range":      {Base: Range{Length: maxRangeBytes + 1}},
	} {
		if _, err := decode(make([]byte, 2*maxRangeBytes), []Segment{segment}); !errors.Is(err, ErrSegment) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, err := new(Codec).NewDecoder(nil).Decode(Segment{Base: Range{Length: 1}}); !errors.Is(err, ErrSegment) {
		t.Errorf("without a base: %v", err)
	}
}

// zeros is a base of any size that needs no memory.
type zeros struct{}

func (zeros) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

func TestEncoderOfTheLargestFileNeedsAFewMegabytes(t *testing.T) {
	block := noise(rand.New(rand.NewPCG(1, 2)), blockBytes)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	options := Options{Compress: true, Base: io.NewSectionReader(zeros{}, 0, 512<<20)}
	encoder := new(Codec).NewEncoder(options, func(Segment) error { return nil })
	for range 4 {
		if _, err := encoder.Write(block); err != nil {
			t.Fatal(err)
		}
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 6<<20 {
		t.Errorf("%d bytes were allocated", allocated)
	}
}

func FuzzDecode(f *testing.F) {
	base := concatenated(textRows(rand.New(rand.NewPCG(1, 2)), 50))
	for _, s := range encode(f, slices.Concat(base[:3000], []byte("inserted"), base[3000:]), Options{Compress: true, Base: sectionOf(base)}) {
		f.Add(s.Data, s.Compressed, s.Base.Offset, s.Base.Length, s.Base.Checksum)
	}
	f.Fuzz(func(t *testing.T, data []byte, compressed bool, offset, length int64, checksum uint32) {
		got, err := decode(base, []Segment{{data, compressed, Range{offset, length, checksum}}})
		if (err == nil) != (len(got) > 0) || len(got) > max(len(data), windowBytes) {
			t.Errorf("%d bytes, %v", len(got), err)
		}
	})
}
