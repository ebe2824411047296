package ogc

import (
	"context"
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/honua-io/honua-gitops/api/ogc/internal/spool"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/platform/cpubudget"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// Responses that clients have not read yet may take this much memory and disk.
	spoolMemoryBytes = 32 << 20
	spoolDiskBytes   = 1 << 30
	// sentDocumentBytes and sentDownloadBytes are the same for large documents in memory, and for downloads on disk.
	sentDocumentBytes = 64 << 20
	sentDownloadBytes = 2 << 30
	// diskReserve is the room that responses leave to the node's own files.
	diskReserve = 128 << 20
	// unspooledAtOnce limits the responses that are sent while they are made, because the spool has no room for them. Their
	// clients decide how long they occupy a connection to a database.
	unspooledAtOnce = 2
)

// capacity is what all requests share. A response is made in a slot, is spooled, and is sent without a slot.
type capacity struct {
	slots         *admission.Limiter
	downloads     *admission.Limiter
	liveDownloads *admission.Limiter
	// reservedBytes is the disk space that the files which are being written may take.
	reservedBytes atomic.Int64
	spool         *spool.Pool
	unspooled     *semaphore.Weighted
	// decoded counts the bytes of the JSON documents from which HTML pages are being made.
	decoded                      *semaphore.Weighted
	sentDocuments, sentDownloads *admission.Quota
}

func newCapacity(config Config) capacity {
	readers := cpubudget.Get().Readers
	slots := readers + cpubudget.ExtraSlots
	return capacity{
		slots: admission.NewLimiter(admission.Limits{
			Total: slots, PerClient: slots - 1, PerResource: readers, Reserved: 1, Timeout: admission.Timeout,
		}),
		downloads: admission.NewLimiter(admission.Limits{
			Total: downloadsAtOnce, PerClient: downloadsAtOnce, PerResource: downloadsAtOnce, Timeout: admission.Timeout,
		}),
		liveDownloads: admission.NewLimiter(admission.Limits{
			Total: liveDownloadsAtOnce, PerClient: liveDownloadsAtOnce, PerResource: liveDownloadsAtOnce,
			Reserved: liveDownloadsAtOnce - downloadsAtOnce, Timeout: admission.Timeout,
		}),
		spool: &spool.Pool{
			Memory: admission.NewQuota(spoolMemoryBytes), Disk: admission.NewQuota(spoolDiskBytes),
			Directory: config.Scratch, Available: func() int64 { return config.FreeBytes() - diskReserve },
		},
		unspooled: semaphore.NewWeighted(unspooledAtOnce), decoded: semaphore.NewWeighted(maxDocumentBytes),
		sentDocuments: admission.NewQuota(sentDocumentBytes), sentDownloads: admission.NewQuota(sentDownloadBytes),
	}
}

// reserveRoom reserves disk space for writing a file: at most `limit` bytes, and half of what other files have left.
func (c *capacity) reserveRoom(limit int64) (room int64, release func()) {
	for {
		reserved := c.reservedBytes.Load()
		room = max(0, min(limit, (c.spool.Available()-reserved)/2))
		if c.reservedBytes.CompareAndSwap(reserved, reserved+room) {
			return room, func() { c.reservedBytes.Add(-room) }
		}
	}
}

// admit waits for a slot to read a layer. Without one it answers, and returns false. A database limits its requests by
// its connections instead, so that one which hangs takes no slots from other layers.
func (x *exchange) admit(ctx context.Context, layer *registry.Layer) bool {
	if layer.Remote() {
		return true
	}
	var err error
	x.release, err = x.h.slots.Acquire(ctx, x.collection)
	if err != nil {
		x.busy()
	}
	return err == nil
}

// releaseSlot frees the request's slot, if it has one.
func (x *exchange) releaseSlot() {
	if x.release != nil {
		x.release()
	}
}

// render makes a document in a slot.
func (x *exchange) render(document func() any) (*page, error) {
	release, err := x.h.slots.Acquire(x.r.Context(), x.collection)
	if err != nil {
		return nil, admission.ErrBusy
	}
	defer release()
	return newPage(x.withPages(document()))
}

// busy answers a request for which the node has no capacity.
func (x *exchange) busy() {
	if x.r.Context().Err() != nil {
		x.aborted = true // the client has closed the connection
		return
	}
	admission.Refused(x.r.Context())
	x.unavailable("The server is busy. Try again in a moment.")
}

// largeDocument is the size from which a document counts for the memory of responses.
const largeDocument = 64 << 10

// pin counts the memory of a large document while it is sent, because it may not be in the cache. It counts once for
// all clients that read it. If pin returns true, call unpin.
func (p *page) pin(quota *admission.Quota, client string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.senders == 0 {
		if !quota.Take(client, int64(p.size())) {
			return false
		}
		p.payer = client
	}
	p.senders++
	return true
}

func (p *page) unpin(quota *admission.Quota) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.senders--
	if p.senders == 0 {
		quota.Return(p.payer, int64(p.size()))
	}
}
