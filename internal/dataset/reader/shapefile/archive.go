package shapefile

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
)

// archive is the list of entries of a ZIP archive (its central directory). The names of the entries are never used as
// file system paths, so a name such as "../x" is harmless.
type archive struct {
	*zip.Reader

	// byStem groups the files in the archive by their case-folded names without the extension.
	byStem map[string][]*zip.File
}

func openArchive(file reader.File) (*archive, error) {
	directory, err := zip.NewReader(file, file.Size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, fmt.Errorf("the archive is damaged or cut off: %w", err)
	}
	a := &archive{Reader: directory, byStem: map[string][]*zip.File{}}
	for _, member := range a.File {
		stem, _ := splitName(member)
		a.byStem[foldCase(stem)] = append(a.byStem[foldCase(stem)], member)
	}
	return a, nil
}

// foldCase returns a map key that is the same for all names that are equal under strings.EqualFold.
func foldCase(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// Archives keeps ZIP archives open, so that the directory of an archive with several Shapefiles is read only once. The zero
// value is ready to use. It is not safe for concurrent use.
type Archives struct {
	byPath map[string]*archive
	files  []*os.File
}

// Close closes all archives.
func (a *Archives) Close() {
	for _, file := range a.files {
		_ = file.Close() // the file was only read, so no data can be lost
	}
}

// Read is like the package's Read function, but keeps the archive open for later calls.
func (a *Archives) Read(ctx context.Context, in reader.Input, out reader.Sink) error {
	return read(ctx, in, out, a.open)
}

func (a *Archives) open(file reader.File) (*archive, error) {
	if opened := a.byPath[file.DiskPath]; opened != nil {
		return opened, nil
	}
	onDisk, err := os.Open(file.DiskPath) // the caller closes its own file after each Shapefile
	if err != nil {
		return nil, err
	}
	a.files = append(a.files, onDisk)
	file.ReaderAt = onDisk
	opened, err := openArchive(file)
	if err != nil {
		return nil, err
	}
	if a.byPath == nil {
		a.byPath = map[string]*archive{}
	}
	a.byPath[file.DiskPath] = opened
	return opened, nil
}

// parts returns the component files of the Shapefile that `in.Table` names. If `in.Table` is empty, the archive must
// contain only one Shapefile.
func (a *archive) parts(in reader.Input) (parts, error) {
	chosen, err := a.chooseShapefile(in.Options)
	if err != nil {
		return nil, err
	}
	found := parts{}
	limit := uint64(min(max(maxRatio*in.Size, minUnpacked), maxUnpacked))
	room := limit
	for _, member := range a.byStem[foldCase(chosen)] {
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
		case !reader.IsContent(member):
		case ending == ".shp":
			tables = append(tables, reader.Table{Name: stem})
		case !isPart(ending) || !stems[strings.ToLower(stem)]:
			tables = append(tables, reader.UnreadableMember(file, member, "only the Shapefiles of an archive are read"))
		}
	}
	return tables, nil
}

func splitName(member *zip.File) (stem, ending string) {
	name := strings.ReplaceAll(member.Name, `\`, "/")
	return strings.TrimSuffix(name, path.Ext(name)), strings.ToLower(path.Ext(name))
}

// chooseShapefile returns the name, without the ending, of the only Shapefile or of the one that table names.
func (a *archive) chooseShapefile(o reader.Options) (string, error) {
	table := o.Table
	if strings.EqualFold(path.Ext(table), ".shp") {
		table = table[:len(table)-len(".shp")]
	}
	for _, member := range a.byStem[foldCase(table)] {
		stem, ending := splitName(member)
		if table != "" && ending == ".shp" && reader.IsContent(member) && strings.EqualFold(stem, table) {
			return stem, nil
		}
	}
	var all, matches []string
	for _, member := range a.File {
		stem, ending := splitName(member)
		if ending != ".shp" || !reader.IsContent(member) {
			continue
		}
		all = append(all, stem)
		if table == "" || o.SameName(path.Base(stem), table) || o.SameName(stem, table) {
			matches = append(matches, stem)
		}
	}
	switch {
	case len(all) == 0:
		return "", errors.New("the archive has no .shp")
	case len(matches) == 0:
		err := fmt.Errorf("the archive has no Shapefile %q; set table (--table) to one of %s", table, cell.List(all))
		return "", reader.Ask(err, reader.Trial{"table": all[0]})
	case len(matches) > 1:
		err := fmt.Errorf("the archive has several Shapefiles; set table (--table) to one of %s", cell.List(matches))
		return "", reader.Ask(err, reader.Trial{"table": matches[0]})
	}
	return matches[0], nil
}
