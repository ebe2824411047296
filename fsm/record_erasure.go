package fsm

// Erasure says that a table's captures up to a time must be forgotten (I30). It outlives layers, environments and restores.
type Erasure struct {
	// Origin names the erased table and its database, as in "roads@<hash of the database>". The table name "*" stands for
	// all tables of the database. The erasure applies to each capture whose erasureKeys include this string.
	Origin string
	// Through is the newest Capture.Taken that it covers.
	Through int64
	// Ordinal tells which reads began before it: those that knew only smaller ordinals.
	Ordinal uint64
	// Index is the newest log entry after which the nodes have to clean their disks.
	Index uint64
	// Files are the hashes of the captures that were on record when it was recorded.
	Files []string
}

var erasureCodec = codec[Erasure]{
	textField(1, func(e *Erasure) *string { return &e.Origin }),
	numberField(2, func(e *Erasure) *int64 { return &e.Through }),
	numberField(3, func(e *Erasure) *uint64 { return &e.Ordinal }),
	numberField(4, func(e *Erasure) *uint64 { return &e.Index }),
	textsField(5, func(e *Erasure) *[]string { return &e.Files }),
}

// ErasureEvidence is what an erasure saw of a table. The erasure deletes the captures that showed it, so its repetition
// could not otherwise tell rows that are gone from a mistyped filter.
type ErasureEvidence struct {
	// Fingerprint identifies a filter that matched, or a request without a filter. Only the API interprets it.
	Fingerprint uint32
	// Rows is the digest of the rows that were served.
	Rows string
}

var erasureEvidenceCodec = codec[ErasureEvidence]{
	numberField(1, func(e *ErasureEvidence) *uint32 { return &e.Fingerprint }),
	textField(2, func(e *ErasureEvidence) *string { return &e.Rows }),
}
