package delta

import "time"

// warmUpBytes is how much is sent before the speed of a link counts. Until the buffers on the way are full, any link seems
// fast.
const warmUpBytes = 4 << 20

// minGain is how many times as fast as the link the compressor has to be. Compressing takes CPU time from the imports on both
// nodes, and on a busy machine a part of the link's time is spent waiting for a CPU.
const minGain = 2

// speed is the throughput of one stage of a transfer so far.
type speed struct {
	bytes int64
	took  time.Duration
}

func (s *speed) add(bytes int, took time.Duration) {
	s.bytes += int64(bytes)
	s.took += took
}

func (s speed) secondsPerByte() float64 { return s.took.Seconds() / float64(max(s.bytes, 1)) }

// speeds decides whether compression pays.
//
// The link's time is the time for which the sender was blocked. While the compressor is the bottleneck, the link therefore
// seems ever faster, until some blocks go uncompressed. On a link near that limit, both stay busy.
type speeds struct{ link, compressor speed }

func (s speeds) compressionPays() bool {
	return s.link.bytes < warmUpBytes || s.link.secondsPerByte() > minGain*s.compressor.secondsPerByte()
}
