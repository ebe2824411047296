package xlsx

import (
	"archive/zip"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// The limits are checked against the sizes that the archive states, before anything is unpacked. archive/zip fails if a part
// exceeds its stated size. Real workbooks unpack to about ten times their size.
const (
	maxRatio    = 200
	minUnpacked = 16 << 20
	maxUnpacked = 2 << 30
	// maxLoaded limits each part that is held in memory.
	maxLoaded = 256 << 20
)

// openBook is a workbook whose list of sheets has been read.
type openBook struct {
	parts  map[string]*zip.File // by name in lower case
	sheets []*sheet
	// from1904 means that dates count from 1904, as old versions of Excel for the Mac did, and not from 1900.
	from1904                bool
	stylesPart, stringsPart *zip.File // either may be nil

	// These are set by readValues.
	formats []numberFormat // by style
	strings sharedStrings

	cacheRoom int // see rowCache
}

func openWorkbook(file reader.File) (*openBook, error) {
	archive, err := zip.NewReader(file, file.Size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, damaged(err)
	}
	w := &openBook{parts: map[string]*zip.File{}, cacheRoom: maxCached}
	limit := uint64(min(max(maxRatio*file.Size, minUnpacked), maxUnpacked))
	room := limit
	for _, part := range archive.File {
		if part.UncompressedSize64 > room {
			return nil, tooLarge(limit)
		}
		room -= part.UncompressedSize64
		w.parts[strings.ToLower(strings.ReplaceAll(part.Name, `\`, "/"))] = part
	}
	return w, w.readSheetList()
}

func damaged(err error) error {
	return fmt.Errorf("the workbook is damaged or cut off (%w); save it again, and make sure that .gitattributes does not treat it as text", err)
}

func tooLarge(limit uint64) error {
	return fmt.Errorf("the workbook unpacks to more than its limit of %d MiB; save the sheet as CSV UTF-8, and publish that", limit>>20)
}

// relationship is a link from one part to another.
type relationship struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

// relationshipsOf returns the links of a part, or of the package for "". Their Type is only its last word, such as
// worksheet, which the strict and the transitional standard share. Their Target is a key of w.parts.
func (w *openBook) relationshipsOf(name string) ([]relationship, error) {
	folder, base := path.Split(name)
	var list struct {
		Relationships []relationship `xml:"Relationship"`
	}
	err := decodePart(w.parts[folder+"_rels/"+base+".rels"], &list)
	for i := range list.Relationships {
		r := &list.Relationships[i]
		r.Type = path.Base(r.Type)
		if !path.IsAbs(r.Target) {
			r.Target = path.Join(folder, r.Target)
		}
		r.Target = strings.ToLower(strings.TrimPrefix(r.Target, "/"))
	}
	return list.Relationships, err
}

func (w *openBook) readSheetList() error {
	links, err := w.relationshipsOf("")
	if err != nil {
		return err
	}
	main := slices.IndexFunc(links, func(r relationship) bool { return r.Type == "officeDocument" })
	if main < 0 {
		return damaged(errMissingPart)
	}
	var list struct {
		Properties struct {
			Date1904 bool `xml:"date1904,attr"`
		} `xml:"workbookPr"`
		Sheets []struct {
			Name  string `xml:"name,attr"`
			State string `xml:"state,attr"`
			Link  string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
	}
	if err := decodePart(w.parts[links[main].Target], &list); err != nil {
		return err
	}
	w.from1904 = list.Properties.Date1904
	links, err = w.relationshipsOf(links[main].Target)
	if err != nil {
		return err
	}
	worksheets := map[string]string{} // charts are sheets too
	for _, link := range links {
		switch link.Type {
		case "worksheet":
			worksheets[link.ID] = link.Target
		case "styles":
			w.stylesPart = w.parts[link.Target]
		case "sharedStrings":
			w.stringsPart = w.parts[link.Target]
		}
	}
	taken := map[string]bool{}
	for _, listed := range list.Sheets {
		target, isWorksheet := worksheets[listed.Link]
		if !isWorksheet {
			continue
		}
		if taken[target] { // reading one part many times would evade the limits
			return damaged(errors.New("two sheets have the same content"))
		}
		taken[target] = true
		hidden := listed.State == "hidden" || listed.State == "veryHidden"
		w.sheets = append(w.sheets, &sheet{book: w, name: listed.Name, hidden: hidden, part: w.parts[target]})
	}
	return nil
}

// readValues reads the parts to which cells refer.
func (w *openBook) readValues() (err error) {
	if w.stylesPart != nil {
		w.formats, err = readFormats(w.stylesPart)
	}
	if err == nil && w.stringsPart != nil {
		w.strings, err = readSharedStrings(w.stringsPart)
	}
	return err
}

var errMissingPart = errors.New("a part is missing")

// openPart returns the content of a part, which may be nil. Nothing has to be closed.
func openPart(part *zip.File) (io.Reader, error) {
	if part == nil {
		return nil, errMissingPart
	}
	return part.Open()
}

// decodePart reads a small part into a struct.
func decodePart(part *zip.File, into any) error {
	if part != nil && part.UncompressedSize64 > maxLoaded {
		return tooLarge(maxLoaded)
	}
	content, err := openPart(part)
	if err == nil {
		err = xml.NewDecoder(content).Decode(into)
	}
	if err != nil {
		return damaged(err)
	}
	return nil
}
