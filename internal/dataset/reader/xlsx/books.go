package xlsx

import (
	"archive/zip"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// maxBooks is the number of workbooks whose values stay in memory. A comparison reads two versions in turns.
const maxBooks = 2

// Books reads workbooks, and keeps what the sheets of the last few share. Each sheet is a layer with an import of its own,
// which would otherwise parse the texts of all sheets. The zero value is ready for concurrent use.
type Books struct {
	mu     sync.Mutex
	recent []*values // the last used one first
}

// values are the parts to which cells refer. They are never modified.
type values struct {
	key     valuesKey
	formats []cellFormat // by style
	strings sharedStrings
	// conditionalMasks has the numbers of the conditional formats that can hide values.
	conditionalMasks map[int]bool
}

// valuesKey identifies a file by its path, because a checksum is easy to forge. The checksums notice an edit.
type valuesKey struct {
	diskPath        string
	size            int64
	styles, strings uint32
	rules           rules
}

func checksumOf(part *zip.File) uint32 {
	if part == nil {
		return 0
	}
	return part.CRC32
}

// open returns a workbook with its values.
func (b *Books) open(in reader.Input) (*openBook, error) {
	w, err := openWorkbook(in.File, rules(in.Dialect))
	if err != nil {
		return nil, err
	}
	w.appliesMasks = !in.ForReview // a review compares all of a file
	key := valuesKey{in.DiskPath, in.Size, checksumOf(w.stylesPart), checksumOf(w.stringsPart), w.rules}
	b.mu.Lock()
	defer b.mu.Unlock()
	if at := slices.IndexFunc(b.recent, func(v *values) bool { return v.key == key }); at >= 0 && in.DiskPath != "" {
		w.values = b.recent[at]
		b.recent = slices.Delete(b.recent, at, at+1)
	} else {
		b.recent = slices.Delete(b.recent, min(len(b.recent), maxBooks-1), len(b.recent))
		if err := w.readValues(); err != nil {
			return nil, err
		}
		w.key = key
	}
	b.recent = slices.Insert(b.recent, 0, w.values)
	return w, nil
}

func (w *openBook) readValues() (err error) {
	w.values = &values{}
	if w.stylesPart != nil {
		err = w.readFormats(w.stylesPart, w.rules)
	}
	if err == nil && w.stringsPart != nil {
		w.strings, err = readSharedStrings(w.stringsPart, w.rules)
	}
	return err
}

// formatOf returns the format of a style, or General if there is no such style.
func (v *values) formatOf(style int) cellFormat {
	if style < 0 || style >= len(v.formats) {
		return cellFormat{}
	}
	return v.formats[style]
}
