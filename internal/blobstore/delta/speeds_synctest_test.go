package delta

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"
)

func TestCompressionPaysOnLinksSlowerThanTheCompressor(t *testing.T) {
	compressor := speed{bytes: 300e6, took: time.Second}
	for name, test := range map[string]struct {
		link speed
		want bool
	}{
		"100 Mbit/s":         {speed{bytes: 12.5e6, took: time.Second}, true},
		"1 Gbit/s":           {speed{bytes: 125e6, took: time.Second}, true},
		"a busy loopback":    {speed{bytes: 250e6, took: time.Second}, false},
		"10 Gbit/s":          {speed{bytes: 1250e6, took: time.Second}, false},
		"into empty buffers": {speed{bytes: 1e6}, true},
	} {
		if got := (speeds{link: test.link, compressor: compressor}).compressionPays(); got != test.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// In the bubble, only the link takes time.
func TestEncoderCompressesWhileTheLinkBlocks(t *testing.T) {
	block := append(noise(rand.New(rand.NewPCG(1, 2)), blockBytes/2), make([]byte, blockBytes/2)...)
	file := bytes.Repeat(block, 3*warmUpBytes/blockBytes)
	for _, perSegment := range []time.Duration{0, time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			var last Segment
			encoder := new(Codec).NewEncoder(Options{Compress: true}, func(s Segment) error {
				time.Sleep(perSegment)
				last = s
				return nil
			})
			if _, err := encoder.Write(file); err != nil || last.Compressed != (perSegment > 0) {
				t.Errorf("at %v per segment, the last one is compressed: %t, %v", perSegment, last.Compressed, err)
			}
		})
	}
}
