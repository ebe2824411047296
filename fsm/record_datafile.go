package fsm

import "bytes"

// DataFile is a file of the repository with the features of layers. It is stored once, and versions refer to it by its
// hash. If an operator removed it, only the record that refuses it stays.
type DataFile struct {
	// SHA256 is the hash of the whole file, lower-case hexadecimal.
	SHA256 string
	Size   int64
	// Path is where a commit had the file when it was stored.
	Path string
	// Received is how many bytes have arrived. The file is complete if it equals Size.
	Received int64
	// Parts are compressed one by one. Each has DataPart bytes, the last one the rest.
	Parts [][]byte
	// Hash is the state of the computation of SHA256 after Received bytes. It is empty once the file is complete.
	Hash []byte
	// Refs counts the versions that refer to the file.
	Refs       uint32
	Term       uint64
	StoredAtMs int64
	// RemovedBy, RemovedAtMs and Reason are set if an operator removed the file.
	RemovedBy   string
	RemovedAtMs int64
	Reason      string
	// RemovedIndex is the newest entry of the log that may have the removed file.
	RemovedIndex uint64
	// Versions are the digests of removed versions that had the whole file.
	Versions []string
	// Detached means that the bytes are on the disks of the nodes, and not in Parts.
	Detached bool
	// Copies are the nodes' reports about the file; see State.Holders.
	Copies []DataCopy
	// Reservations counts the reservations that name the file.
	Reservations uint32
	// Since is the raft index from which on the file has been on record, or 0 if it came through the log.
	Since uint64
	// RemovedRows is set if an operator removed the file, and the file held a capture. It is the digest of that capture's
	// rows (Capture.Content). It exists from state format 9 (0.9.0) on.
	RemovedRows string
}

// DataCopy says that a data directory has a file, or has no room for it.
type DataCopy struct {
	NodeID      string
	Incarnation string
	NoRoom      bool
}

var dataCopyCodec = codec[DataCopy]{
	textField(1, func(c *DataCopy) *string { return &c.NodeID }),
	textField(2, func(c *DataCopy) *string { return &c.Incarnation }),
	flagField(3, func(c *DataCopy) *bool { return &c.NoRoom }),
}

// unused reports whether nothing needs the record.
func (f *DataFile) unused() bool { return f.RemovedAtMs == 0 && f.Refs == 0 && f.Reservations == 0 }

// Complete reports whether the cluster stores the whole file, in the state or detached.
func (f *DataFile) Complete() bool {
	return f.RemovedAtMs == 0 && f.Received == f.Size && len(f.Hash) == 0
}

// CompressedSize returns the bytes that the parts take.
func (f *DataFile) CompressedSize() int64 {
	var size int64
	for _, part := range f.Parts {
		size += int64(len(part))
	}
	return size
}

var dataFileCodec = codec[DataFile]{
	textField(1, func(f *DataFile) *string { return &f.SHA256 }),
	numberField(2, func(f *DataFile) *int64 { return &f.Size }),
	textField(3, func(f *DataFile) *string { return &f.Path }),
	numberField(4, func(f *DataFile) *int64 { return &f.Received }),
	blobsField(5, func(f *DataFile) *[][]byte { return &f.Parts }),
	blobField(6, func(f *DataFile) *[]byte { return &f.Hash }),
	numberField(7, func(f *DataFile) *uint32 { return &f.Refs }),
	numberField(8, func(f *DataFile) *uint64 { return &f.Term }),
	numberField(9, func(f *DataFile) *int64 { return &f.StoredAtMs }),
	textField(10, func(f *DataFile) *string { return &f.RemovedBy }),
	numberField(11, func(f *DataFile) *int64 { return &f.RemovedAtMs }),
	textField(12, func(f *DataFile) *string { return &f.Reason }),
	numberField(13, func(f *DataFile) *uint64 { return &f.RemovedIndex }),
	textsField(14, func(f *DataFile) *[]string { return &f.Versions }),
	flagField(15, func(f *DataFile) *bool { return &f.Detached }),
	listField(16, dataCopyCodec, func(f *DataFile) *[]DataCopy { return &f.Copies }),
	numberField(17, func(f *DataFile) *uint32 { return &f.Reservations }),
	numberField(18, func(f *DataFile) *uint64 { return &f.Since }),
	textField(19, func(f *DataFile) *string { return &f.RemovedRows }),
}

// appendDataFileKey encodes what the state hash covers. The hash of the file stands for its parts.
func appendDataFileKey(to []byte, f *DataFile) []byte {
	if f.Parts == nil && f.Hash == nil { // as for all files outside the log
		return dataFileCodec.append(to, f)
	}
	key := *f
	key.Parts = nil
	key.Hash = nil
	if size := f.CompressedSize(); size > 0 {
		key.Parts = [][]byte{bytes.Repeat([]byte{0}, 8)}
		for i := range 8 {
			key.Parts[0][i] = byte(size >> (8 * i))
		}
	}
	return dataFileCodec.append(to, &key)
}
