package datadir

import (
	"fmt"
	"io/fs"
	"os"
)

// Stamp identifies a version of a file without reading it. The zero value matches no file.
type Stamp struct {
	info fs.FileInfo
}

// StampOf returns the stamp for the result of a stat call.
func StampOf(info fs.FileInfo) Stamp { return Stamp{info} }

// SameFile reports whether both stamps are of one inode. The file may have been edited in between.
func (s Stamp) SameFile(other Stamp) bool { return os.SameFile(s.info, other.info) }

// Matches reports whether both stamps are of one inode, with the same size and modification time.
func (s Stamp) Matches(other Stamp) bool {
	return s.SameFile(other) && s.info.Size() == other.info.Size() && s.info.ModTime().Equal(other.info.ModTime())
}

// Version encodes the size and the modification time. Unlike the inode, these can be equal on all nodes. The stamp must
// not be zero.
func (s Stamp) Version() string {
	return fmt.Sprintf("%x-%x", s.info.Size(), s.info.ModTime().UnixNano())
}
