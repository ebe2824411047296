package fsm

// Version has the files of an environment at one commit. It is stored once for each digest.
type Version struct {
	Digest string
	// Compressed is the zstd form of the canonical encoding.
	Compressed []byte
	RawSize    int64
	// Term is the term that uploaded it, StoredAt the raft index.
	Term     uint64
	StoredAt uint64
	// Refs counts the environments that retain it.
	Refs uint32
	// Data are the hashes of the data files to which it refers.
	Data []string
	// Restrictions name what it serves only privately.
	Restrictions []string
}

var versionCodec = codec[Version]{
	textField(1, func(b *Version) *string { return &b.Digest }),
	blobField(2, func(b *Version) *[]byte { return &b.Compressed }),
	numberField(3, func(b *Version) *int64 { return &b.RawSize }),
	numberField(4, func(b *Version) *uint64 { return &b.Term }),
	numberField(5, func(b *Version) *uint64 { return &b.StoredAt }),
	numberField(6, func(b *Version) *uint32 { return &b.Refs }),
	textsField(7, func(b *Version) *[]string { return &b.Data }),
	textsField(8, func(b *Version) *[]string { return &b.Restrictions }),
}

// Upload is a version of which not all parts have arrived.
type Upload struct {
	ID      string
	Digest  string
	Term    uint64
	Total   uint32
	RawSize int64
	Chunks  [][]byte
}

var uploadCodec = codec[Upload]{
	textField(1, func(u *Upload) *string { return &u.ID }),
	textField(2, func(u *Upload) *string { return &u.Digest }),
	numberField(3, func(u *Upload) *uint64 { return &u.Term }),
	numberField(4, func(u *Upload) *uint32 { return &u.Total }),
	numberField(5, func(u *Upload) *int64 { return &u.RawSize }),
	blobsField(6, func(u *Upload) *[][]byte { return &u.Chunks }),
}

func appendVersionKey(to []byte, b *Version) []byte {
	return versionKeyCodec.append(to, &versionKey{
		digest: b.Digest, compressedSize: uint64(len(b.Compressed)), rawSize: b.RawSize,
		term: b.Term, storedAt: b.StoredAt, refs: b.Refs,
	})
}

type versionKey struct {
	digest         string
	compressedSize uint64
	rawSize        int64
	term           uint64
	storedAt       uint64
	refs           uint32
}

var versionKeyCodec = codec[versionKey]{
	textField(1, func(k *versionKey) *string { return &k.digest }),
	numberField(2, func(k *versionKey) *uint64 { return &k.compressedSize }),
	numberField(3, func(k *versionKey) *int64 { return &k.rawSize }),
	numberField(4, func(k *versionKey) *uint64 { return &k.term }),
	numberField(5, func(k *versionKey) *uint64 { return &k.storedAt }),
	numberField(6, func(k *versionKey) *uint32 { return &k.refs }),
}

func appendUploadKey(to []byte, u *Upload) []byte {
	sizes := make([]uint64, len(u.Chunks))
	for i, chunk := range u.Chunks {
		sizes[i] = uint64(len(chunk))
	}
	return uploadKeyCodec.append(to, &uploadKey{
		id: u.ID, digest: u.Digest, term: u.Term, total: u.Total, rawSize: u.RawSize, chunkSizes: sizes,
	})
}

type uploadKey struct {
	id         string
	digest     string
	term       uint64
	total      uint32
	rawSize    int64
	chunkSizes []uint64
}

var uploadKeyCodec = codec[uploadKey]{
	textField(1, func(k *uploadKey) *string { return &k.id }),
	textField(2, func(k *uploadKey) *string { return &k.digest }),
	numberField(3, func(k *uploadKey) *uint64 { return &k.term }),
	numberField(4, func(k *uploadKey) *uint32 { return &k.total }),
	numberField(5, func(k *uploadKey) *int64 { return &k.rawSize }),
	bucketsField(6, func(k *uploadKey) []uint64 { return k.chunkSizes }),
}
