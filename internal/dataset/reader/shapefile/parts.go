package shapefile

import (
	"archive/zip"
	"bufio"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
	"github.com/honua-io/honua-gitops/internal/fileformat"
)

// An archive may unpack to maxRatio times its size, within these bounds. Tables with wide, blank columns reach 1 to 200.
const (
	maxRatio                 = 500
	minUnpacked, maxUnpacked = 16 << 20, 4 << 30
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
	return strings.Trim(strings.ToValidUTF8(string(text), "?"), "\ufeff\x00 \t\r\n"), nil
}

// drain reads the rest of a part, because an archive compares the checksum at the end.
func drain(ending string, content io.Reader) error {
	if _, err := io.Copy(io.Discard, content); err != nil {
		return corruptPartError(ending, err)
	}
	return nil
}

func findParts(in reader.Input) (parts, error) {
	var magic [2]byte
	if _, err := in.ReadAt(magic[:], 0); err == nil && string(magic[:]) == "PK" {
		return archiveParts(in)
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

// archiveParts finds the Shapefile in an archive. Names in it are only compared, and never become paths.
func archiveParts(in reader.Input) (parts, error) {
	archive, err := openArchive(in.File)
	if err != nil {
		return nil, err
	}
	chosen, err := chooseShapefile(archive, in.Table)
	if err != nil {
		return nil, err
	}
	found := parts{}
	limit := uint64(min(max(maxRatio*in.Size, minUnpacked), maxUnpacked))
	room := limit
	for _, member := range archive.File {
		stem, ending := splitName(member)
		if !strings.EqualFold(stem, chosen) || !isPart(ending) {
			continue
		}
		_, twice := found[ending]
		switch {
		case twice:
			return nil, fmt.Errorf("the archive has %.100q twice", member.Name)
		case member.Flags&1 != 0:
			return nil, errors.New("the archive has a password; pack it without one")
		case member.Method != zip.Store && member.Method != zip.Deflate:
			return nil, fmt.Errorf("the archive is not compressed with Deflate; unpack it with `7z x %s`, and commit the files, or pack them again with `zip`",
				reader.ShellPath(in.Path))
		case member.UncompressedSize64 > room:
			return nil, fmt.Errorf("the archive unpacks to more than %d MiB, the limit for its size; commit the files that are in it", limit>>20)
		}
		room -= member.UncompressedSize64
		found[ending] = part{size: int64(member.UncompressedSize64), packed: member}
	}
	return found, nil
}

func openArchive(file reader.File) (*zip.Reader, error) {
	archive, err := zip.NewReader(file, file.Size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("the archive is damaged or cut off: %w", err)
	}
	return archive, nil
}

func isPart(ending string) bool {
	format, _ := fileformat.ByName(fileformat.Shapefile)
	return format.IsMain(ending) || format.Sidecar(ending).Role == fileformat.Part
}

// isResourceFork reports whether macOS added a member for the metadata of another.
func isResourceFork(stem string) bool {
	return strings.HasPrefix(stem, "__MACOSX/") || strings.HasPrefix(path.Base(stem), "._")
}

// Tables lists the Shapefiles of an archive without their endings, and its other files as unreadable.
func Tables(file reader.File) (tables []reader.Table, err error) {
	archive, err := openArchive(file)
	if err != nil {
		return nil, err
	}
	stems := map[string]bool{}
	for _, member := range archive.File {
		if stem, ending := splitName(member); ending == ".shp" {
			stems[strings.ToLower(stem)] = true
		}
	}
	for _, member := range archive.File {
		stem, ending := splitName(member)
		switch {
		case isResourceFork(stem), member.FileInfo().IsDir():
		case ending == ".shp":
			tables = append(tables, reader.Table{Name: stem})
		case !isPart(ending) || !stems[strings.ToLower(stem)]:
			tables = append(tables, reader.Table{
				Name:       member.Name,
				Unreadable: "only the Shapefiles of an archive are read; unpack it with `unzip " + reader.ShellPath(file.Path) + "`",
				Checksum:   fmt.Sprint(member.CRC32, member.UncompressedSize64),
			})
		}
	}
	return tables, nil
}

func splitName(member *zip.File) (stem, ending string) {
	name := strings.ReplaceAll(member.Name, `\`, "/")
	return strings.TrimSuffix(name, path.Ext(name)), strings.ToLower(path.Ext(name))
}

// chooseShapefile returns the name, without the ending, of the only Shapefile or of the one that table names.
func chooseShapefile(archive *zip.Reader, table string) (string, error) {
	if strings.EqualFold(path.Ext(table), ".shp") {
		table = table[:len(table)-len(".shp")]
	}
	var all, matches []string
	for _, member := range archive.File {
		stem, ending := splitName(member)
		if ending != ".shp" || isResourceFork(stem) {
			continue
		}
		if table != "" && strings.EqualFold(stem, table) {
			return stem, nil
		}
		all = append(all, stem)
		if table == "" || strings.EqualFold(path.Base(stem), table) {
			matches = append(matches, stem)
		}
	}
	switch {
	case len(all) == 0:
		return "", errors.New("the archive has no .shp")
	case len(matches) == 0:
		return "", fmt.Errorf("the archive has no Shapefile %q; set table (--table) to one of %s", table, cell.List(all))
	case len(matches) > 1:
		return "", fmt.Errorf("the archive has several Shapefiles; set table (--table) to one of %s", cell.List(matches))
	}
	return matches[0], nil
}
