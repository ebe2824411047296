package gpkg

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// An archive may unpack to maxRatio times its size, within these bounds. SQLite needs random access, and a node may have
// little room for temporary files, so the GeoPackage is unpacked into memory.
const (
	maxRatio    = 200
	minUnpacked = 16 << 20
	maxUnpacked = 512 << 20
)

func isArchive(file reader.File) bool {
	var magic [2]byte
	_, err := file.ReadAt(magic[:], 0)
	return err == nil && string(magic[:]) == "PK"
}

// otherMembers lists the files of an archive beside its GeoPackage, as unreadable tables.
func otherMembers(file reader.File) (tables []reader.Table) {
	archive, _ := zip.NewReader(file, file.Size) // unpack reports the error
	if archive == nil {
		return nil
	}
	for _, member := range archive.File {
		if reader.IsContent(member) && fileformat.Extension(member.Name) != ".gpkg" {
			tables = append(tables, reader.UnreadableMember(file, member, "only the GeoPackage of an archive is read"))
		}
	}
	return tables
}

// unpack returns the only GeoPackage in a ZIP archive.
func unpack(file reader.File) (*unpacked, error) {
	archive, err := zip.NewReader(file, file.Size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("the archive is damaged or cut off: %w", err)
	}
	remedy := "unpack it with `unzip " + reader.ShellPath(file.Path) + "`, and commit the GeoPackage"
	var member *zip.File
	var names []string
	for _, one := range archive.File {
		extension := fileformat.Extension(one.Name)
		switch {
		case !reader.IsContent(one):
		case extension == ".gpkg":
			member = one
			names = append(names, one.Name)
		case extension == ".gpkg-wal" && one.UncompressedSize64 > 0:
			return nil, fmt.Errorf("the last edits may still be in %.100q; close the program that edits the GeoPackage, and pack it again", one.Name)
		}
	}
	limit := uint64(min(max(maxRatio*file.Size, minUnpacked), maxUnpacked))
	switch {
	case len(names) == 0:
		return nil, errors.New("the archive has no .gpkg")
	case len(names) > 1:
		return nil, fmt.Errorf("the archive has several GeoPackages (%s); %s", cell.List(names), remedy)
	case member.Flags&1 != 0:
		return nil, errors.New("the archive has a password; pack it without one")
	case member.UncompressedSize64 > limit:
		return nil, fmt.Errorf("the archive unpacks to more than its limit of %d MiB; %s", limit>>20, remedy)
	}
	content, err := readMember(member)
	if err != nil {
		return nil, fmt.Errorf("the archive cannot be read (%w); %s", err, remedy)
	}
	return &unpacked{content: content, info: member.FileInfo()}, nil
}

func readMember(member *zip.File) ([]byte, error) {
	packed, err := member.Open() // it holds nothing that has to be closed
	if err != nil {
		return nil, err
	}
	content := make([]byte, member.UncompressedSize64)
	if _, err := io.ReadFull(packed, content); err != nil {
		return nil, err
	}
	_, err = io.ReadAll(packed) // at the stated size, archive/zip compares the checksum, and fails if more follows
	return content, err
}

// unpackedName is the only file of an unpacked.
const unpackedName = "unpacked.gpkg"

// unpacked is a file system with a GeoPackage in memory.
type unpacked struct {
	content []byte
	info    fs.FileInfo
}

// Open implements fs.FS.
func (u *unpacked) Open(name string) (fs.File, error) {
	if strings.TrimPrefix(name, "/") != unpackedName {
		return nil, fs.ErrNotExist
	}
	return unpackedFile{bytes.NewReader(u.content), u.info}, nil
}

type unpackedFile struct {
	*bytes.Reader

	info fs.FileInfo
}

func (f unpackedFile) Stat() (fs.FileInfo, error) { return f.info, nil }

func (unpackedFile) Close() error { return nil }
