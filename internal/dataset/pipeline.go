package dataset

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
)

// pipeline lets a reader decode one batch of features while another goroutine adds the one before to a sink. Each has about
// half of the work. The sink gets all calls in their order, and never two at a time.
type pipeline struct {
	sink            reader.Sink
	filling, adding batch
	adder           sync.WaitGroup
	err             error // the sink's first; it belongs to the adder while that runs
}

// batch holds copies of features.
type batch struct {
	features []reader.Feature
	memory   []byte
}

const (
	batchBytes = 512 << 10
	// batchFeatures is low enough for a sheet of a few thousand rows to reuse its batches, and to keep both goroutines busy.
	batchFeatures = 512
)

func (b *batch) copy(part []byte) []byte {
	b.memory = append(b.memory, part...)
	return slices.Clip(b.memory[len(b.memory)-len(part):])
}

func (b *batch) copyLeftovers(leftovers []remainder.Leftover) []remainder.Leftover {
	copies := slices.Clone(leftovers)
	for i := range copies {
		copies[i].Value = b.copy(copies[i].Value)
	}
	return copies
}

func (p *pipeline) Add(f *reader.Feature) error {
	if len(f.Properties)+len(f.WKB)+len(f.GeoJSON)+len(f.StorageWKB) > batchBytes { // it should not be in memory once more
		if p.flush() == nil {
			p.err = p.sink.Add(f)
		}
		return p.err
	}
	b := &p.filling
	b.features = append(b.features, reader.Feature{
		ID: b.copy(f.ID), Properties: b.copy(f.Properties), WKB: b.copy(f.WKB), GeoJSON: b.copy(f.GeoJSON),
		StorageWKB: b.copy(f.StorageWKB), Line: f.Line, Flaws: slices.Clone(f.Flaws), Defects: f.Defects,
		Leftovers: b.copyLeftovers(f.Leftovers),
	})
	if len(b.memory) < batchBytes && len(b.features) < batchFeatures {
		return nil
	}
	p.adder.Wait()
	if p.err != nil {
		return p.err
	}
	p.filling, p.adding = p.adding, p.filling
	p.adder.Go(func() { p.drain(&p.adding) })
	return nil
}

func (p *pipeline) drain(b *batch) {
	defer func() {
		if cause := recover(); cause != nil { // job.run cannot do this for another goroutine
			p.err = fmt.Errorf("its reader failed: %v", cause)
		}
	}()
	for i := 0; i < len(b.features) && p.err == nil; i++ {
		p.err = p.sink.Add(&b.features[i])
	}
	b.features = b.features[:0]
	b.memory = b.memory[:0]
}

// flush returns when the sink has all features.
func (p *pipeline) flush() error {
	p.adder.Wait()
	p.drain(&p.filling)
	return p.err
}

func (p *pipeline) Begin(schema reader.Schema) error { return cmp.Or(p.flush(), p.sink.Begin(schema)) }

func (p *pipeline) Warn(warning reader.Warning) {
	if p.flush() == nil {
		p.sink.Warn(warning)
	}
}

func (p *pipeline) Incomplete() {
	if p.flush() == nil {
		p.sink.Incomplete()
	}
}

func (p *pipeline) Skip(line int) {
	if p.flush() == nil {
		p.sink.Skip(line)
	}
}

// lockedDestination is shared by both ends of a pipeline.
type lockedDestination struct {
	mu   sync.Mutex
	to   destination
	read int // bytes that were not reported yet; only the reader uses it
}

func (l *lockedDestination) Write(part []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.to.Write(part)
}

// advance does not make the reader wait for a write.
func (l *lockedDestination) advance(bytes int) error {
	l.read += bytes
	if !l.mu.TryLock() {
		return nil
	}
	defer l.mu.Unlock()
	bytes = l.read
	l.read = 0
	return l.to.advance(bytes)
}
