package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// MaxChunk is the largest part of a version in one command, bytes. Larger
// entries slow raft's codec down and cost leaders their lease.
const MaxChunk = 256 << 10

// uploadChunk stores one part of a version. The chunks of an upload arrive in order and within one term, so that those
// of two uploads never mix. After the last one, the version is unpacked and its digest compared. Value is the number of
// chunks that have arrived.
func (c *change) uploadChunk(command *pb.UploadChunk) (Result, error) {
	if c.versions.get(command.GetDigest()) != nil {
		return Result{Value: uint64(command.GetTotal())}, nil
	}
	if err := c.checkChunk(command); err != nil {
		return Result{}, err
	}
	upload := c.uploads.get(command.GetUploadId())
	if upload == nil {
		upload = c.beginUpload(command)
	}
	have := uint32(len(upload.Chunks))
	if command.GetSequence() < have {
		return Result{Value: uint64(have)}, nil
	}
	if command.GetSequence() > have || upload.Digest != command.GetDigest() || upload.Total != command.GetTotal() {
		return Result{}, refuse(ClassAborted, CodeChunkOutOfOrder,
			"chunk %d of upload %s came when %d of %d were there", command.GetSequence(), upload.ID, have, upload.Total)
	}
	updated := *upload
	updated.Chunks = append(slices.Clip(upload.Chunks), command.GetData())
	if uint32(len(updated.Chunks)) < updated.Total {
		c.uploads.put(&updated)
		return Result{Value: uint64(len(updated.Chunks))}, nil
	}
	if err := c.storeVersion(&updated); err != nil {
		return Result{}, err
	}
	c.uploads.drop(updated.ID)
	return Result{Value: uint64(updated.Total)}, nil
}

func (c *change) checkChunk(command *pb.UploadChunk) error {
	limit := c.meta.Settings.maxBundleBytes()
	switch {
	case len(command.GetData()) == 0 || len(command.GetData()) > MaxChunk:
		return refuse(ClassInvalid, CodeBadChunk, "a chunk has 1 to %d bytes, this one %d", MaxChunk, len(command.GetData()))
	case command.GetRawSize() <= 0 || command.GetRawSize() > 2*limit:
		return refuse(ClassExhausted, CodeBundleTooLarge, "the content has %d bytes, GitOps.Limits.MaxBundleBytes is %d", command.GetRawSize(), limit)
	case command.GetTotal() == 0 || int64(command.GetTotal()) > 2*limit/MaxChunk+1:
		return refuse(ClassExhausted, CodeBundleTooLarge, "%d chunks are more than GitOps.Limits.MaxBundleBytes allows", command.GetTotal())
	case command.GetUploadId() == "" || len(command.GetDigest()) != 64:
		return refuse(ClassInvalid, CodeBadChunk, "a chunk names its upload and the content's SHA-256")
	}
	return nil
}

// beginUpload drops the chunks of an earlier upload of the same version.
func (c *change) beginUpload(command *pb.UploadChunk) *Upload {
	var stale []string
	for u := range c.uploads.all("") {
		if u.Digest == command.GetDigest() {
			stale = append(stale, u.ID)
		}
	}
	for _, id := range stale {
		c.uploads.drop(id)
	}
	return &Upload{
		ID: command.GetUploadId(), Digest: command.GetDigest(), Term: c.entry.Term,
		Total: command.GetTotal(), RawSize: command.GetRawSize(),
	}
}

func (c *change) storeVersion(upload *Upload) error {
	compressed := slices.Concat(upload.Chunks...)
	raw, err := versioncodec.Decompress(compressed, upload.RawSize, 2*c.meta.Settings.maxBundleBytes())
	if err != nil {
		return refuse(ClassInvalid, CodeBundleUnreadable, "the content cannot be unpacked: %v", err)
	}
	if digest := versioncodec.Digest(raw); digest != upload.Digest {
		return refuse(ClassInvalid, CodeBundleDigest, "the content's digest is %s, not %s", digest, upload.Digest)
	}
	data, err := c.referToData(raw)
	if err != nil {
		return err
	}
	c.versions.put(&Version{
		Digest: upload.Digest, Compressed: compressed, RawSize: upload.RawSize,
		Term: c.entry.Term, StoredAt: c.entry.Index, Data: data, Restrictions: c.restrictionsOf(raw),
	})
	return nil
}

// dropUnfinished drops uploads and reservations of earlier terms, and versions that no environment uses, because nobody
// will continue them. It runs at the first entry of a term.
func (c *change) dropUnfinished() {
	var uploads []string
	var versions []*Version
	for u := range c.uploads.all("") {
		uploads = append(uploads, u.ID)
	}
	for b := range c.versions.all("") {
		if b.Refs == 0 {
			versions = append(versions, b)
		}
	}
	for _, id := range uploads {
		c.uploads.drop(id)
	}
	for _, b := range versions {
		c.dropVersion(b)
	}
	for r := range c.reservations.all("") {
		c.release(r.Environment)
	}
	c.dropUnusedData()
}
