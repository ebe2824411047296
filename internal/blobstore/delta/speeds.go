package delta

import "time"

// warmUpBytes is how much is sent before the speed of a link counts. Until the buffers on the way are full, any link seems
// fast.
const warmUpBytes = 4 << 20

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
// seems ever faster, until some blocks go uncompressed. On a link of about the compressor's speed, that keeps both busy.
type speeds struct{ link, compressor speed }

func (s speeds) compressionPays() bool {
	return s.link.bytes < warmUpBytes || s.link.secondsPerByte() > s.compressor.secondsPerByte()
}
