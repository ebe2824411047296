package auditlog

import (
	"errors"
	"strings"
	"testing"
)

func TestExportContinuesAfterItsLastWholeRecordWhereverItWasCutOff(t *testing.T) {
	lines := export(t)
	whole := lines[0] + "\n" + lines[1] + "\n"
	for size := range len(whole) + 1 {
		var want Tail
		end := 0
		for i, line := range lines[:2] {
			end += len(line) + 1
			if size >= end-1 {
				want = Tail{Last: Record{Sequence: uint64(i + 1)}, End: int64(min(size, end)), NeedsNewline: size < end}
			}
		}
		got, err := ReadTail(strings.NewReader(whole[:size]), int64(size))
		if err != nil || got.Last.Sequence != want.Last.Sequence || got.End != want.End || got.NeedsNewline != want.NeedsNewline {
			t.Fatalf("%d bytes: got %+v, %v; want %+v", size, got, err, want)
		}
	}
}

func TestTailOfALargeExportHasItsOffsetInTheFile(t *testing.T) {
	const window = 16 << 20 // what ReadTail reads
	lines := export(t)
	const cutOff = `{"sequence":3,"ind`
	text := strings.Repeat("\n", window) + lines[1] + "\n" + cutOff
	for _, size := range []int{window, window + 1, len(text)} {
		got, err := ReadTail(strings.NewReader(text[len(text)-size:]), int64(size))
		if err != nil || got.Last.Sequence != 2 || got.End != int64(size-len(cutOff)) {
			t.Errorf("%d bytes: got %+v, %v", size, got, err)
		}
	}
}

func TestLineOfAnExportIsLimitedTo8MiB(t *testing.T) {
	lines := export(t)
	for length, fits := range map[int]bool{8 << 20: true, 8<<20 + 1: false} { // with its newline
		chain, err := verify([]string{lines[0], strings.Repeat(" ", length-1), lines[1]})
		broken, isBroken := errors.AsType[*BrokenError](err)
		if isBroken == fits || (fits && chain.Last != 2) || (isBroken && broken.Line != 2) {
			t.Errorf("%d bytes: the chain ends with %d, %v", length, chain.Last, err)
		}
	}
}
