package gitsync

import (
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// A CRLF may be split between two reads, or by the end of the converter's buffer of 4,096 bytes.
func TestLineEndingsAcrossReads(t *testing.T) {
	seed.Run(t, 100, func(t *testing.T, random *rand.Rand) {
		text := strings.Repeat("x", seed.Pick(random, 0, 4090))
		for range random.IntN(12) {
			text += seed.Pick(random, "x", "\r", "\n", "\r\n")
		}
		for _, source := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			got, err := io.ReadAll(newLFReader(io.NopCloser(source)))
			if err != nil || string(got) != strings.ReplaceAll(text, "\r\n", "\n") {
				t.Fatalf("%q becomes %q: %v", strings.TrimLeft(text, "x"), strings.TrimLeft(string(got), "x"), err)
			}
		}
	})
}
