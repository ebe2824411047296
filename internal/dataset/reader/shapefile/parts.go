package shapefile

import (
	"archive/zip"
	"bufio"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
)

// An archive may unpack to maxRatio times its size, within these bounds. Tables with wide, blank columns reach 1 to 200.
const (
	maxRatio    = 500
	minUnpacked = 16 << 20
	maxUnpacked = 4 << 30
)

// part is one file of a Shapefile.
type part struct {
	size   int64
	loose  io.ReaderAt // or else
	packed *zip.File
}

// parts are the files of a Shapefile by their endings, in lower case.
type parts map[string]part

// open returns the content from its start. Nothing has to be closed.
func (p part) open() (*bufio.Reader, error) {
	bufferSize := int(min(p.size, 32<<10))
	if p.loose != nil {
		return bufio.NewReaderSize(io.NewSectionReader(p.loose, 0, p.size), bufferSize), nil
	}
	content, err := p.packed.Open() // it fails beyond the size that the archive states
	return bufio.NewReaderSize(content, bufferSize), err
}

// source says how GDAL opens the Shapefile. name is the path of the .shp, or of its archive.
func (p parts) source(name string) reader.Source {
	if member := p[".shp"].packed; member != nil {
		return reader.Source{Path: name, Arguments: []string{"/vsizip/" + name + "/" + member.Name}}
	}
	return reader.Source{Path: name}
}

// text returns a small part, or "" if there is none.
func (p parts) text(ending string) (string, error) {
	part, found := p[ending]
	if !found {
		return "", nil
	}
	content, err := part.open()
	if err != nil {
		return "", corruptPartError(ending, err)
	}
	text, err := io.ReadAll(io.LimitReader(content, 64<<10))
	if err != nil {
		return "", corruptPartError(ending, err)
	}
	return strings.Trim(strings.ToValidUTF8(string(charset.DecodeUnchecked(text)), "?"), "\x00 \t\r\n"), nil
}

// drain reads the rest of a part, because an archive compares the checksum at the end.
func drain(ending string, content io.Reader) error {
	if _, err := io.Copy(io.Discard, content); err != nil {
		return corruptPartError(ending, err)
	}
	return nil
}

func findParts(in reader.Input, open archiveOpener) (parts, error) {
	var magic [2]byte
	if _, err := in.ReadAt(magic[:], 0); err == nil && string(magic[:]) == "PK" {
		directory, err := open(in.File)
		if err != nil {
			return nil, err
		}
		return directory.parts(in)
	}
	found := parts{".shp": {size: in.Size, loose: in.File}}
	for _, ending := range slices.Sorted(maps.Keys(in.Sidecars)) {
		file := in.Sidecars[ending]
		if advice := reader.PointerAdvice(file); advice != "" {
			return nil, fmt.Errorf("its %s: %s", ending, advice)
		}
		found[ending] = part{size: file.Size, loose: file}
	}
	return found, nil
}

func isPart(ending string) bool {
	format, _ := fileformat.ByName(fileformat.Shapefile)
	return format.IsMain(ending) || format.Sidecar(ending).Role == fileformat.Part
}
