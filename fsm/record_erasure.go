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
