package index

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// defectTable locates the damaged rows of an index. It exists from dialects.Defects on.
type defectTable struct {
	// Features has an ascending array for each kind that occurs.
	Features map[reader.Defect]span
	// Skipped counts the lines that were left out, and FirstSkipped has the first few.
	Skipped      int
	FirstSkipped []Origin
}

func defectKinds() [3]reader.Defect {
	return [...]reader.Defect{reader.UnreadablePosition, reader.ShortRow, reader.LongRow}
}

// noteDefects records the defects of the present feature.
func (w *Writer) noteDefects(defects reader.Defect) {
	if defects == 0 || w.meta.Defects == nil {
		return
	}
	for _, kind := range defectKinds() {
		if defects&kind != 0 {
			w.defective[kind] = append(w.defective[kind], uint32(w.meta.Count))
		}
	}
}

// Skip implements reader.Sink.
func (w *Writer) Skip(line int) {
	table := w.meta.Defects
	if table == nil {
		return
	}
	table.Skipped++
	if table.Skipped <= MaxNamedRows+1 {
		table.FirstSkipped = append(table.FirstSkipped, w.meta.origin(w.meta.Count, line))
	}
}

func (w *Writer) writeDefects() {
	for _, kind := range defectKinds() {
		if features := w.defective[kind]; len(features) > 0 {
			w.meta.Defects.Features[kind] = writeArray(&w.out, features)
		}
	}
}

// HasDefectCounts reports whether the dialect of the index records defects.
func (x *Index) HasDefectCounts() bool { return x.meta.Defects != nil }

// Defective returns the features with one kind of defect, in ascending order.
func (x *Index) Defective(kind reader.Defect) []uint32 { return slices.Clone(x.defective[kind]) }

// Skipped returns the number of lines that were left out although they may be damaged rows, and the first few.
func (x *Index) Skipped() (count int, first []Origin) {
	if x.meta.Defects == nil {
		return 0, nil
	}
	return x.meta.Defects.Skipped, slices.Clone(x.meta.Defects.FirstSkipped)
}
