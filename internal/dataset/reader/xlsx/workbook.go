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

	"github.com/klauspost/compress/flate"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
)

// openBook is a workbook whose list of sheets has been read.
type openBook struct {
	parts  map[string]*zip.File // by name in lower case
	sheets []*sheet
	rules  rules
	// limit is the number of bytes that the parts may unpack to, and also that the cells may produce.
	limit uint64
	// produced counts the bytes in the cells of the surveyed sheets.
	produced int64
	// awaitsCalculation means that the workbook asks to be calculated when it is opened.
	awaitsCalculation bool
	// appliesMasks means that a value which its format hides is not read.
	appliesMasks bool
	// from1904 means that dates count from 1904, as old versions of Excel for the Mac did, and not from 1900.
	from1904                bool
	stylesPart, stringsPart *zip.File // either may be nil

	*values // set by Books.open

	cacheRoom int // see rowCache
}

func openWorkbook(file reader.File, r rules) (*openBook, error) {
	archive, err := zip.NewReader(file, file.Size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, damaged(err)
	}
	archive.RegisterDecompressor(zip.Deflate, flate.NewReader) // it is faster than the standard library's
	limit := uint64(min(max(maxRatio*file.Size, minUnpacked), maxUnpacked))
	w := &openBook{parts: map[string]*zip.File{}, rules: r, limit: limit, cacheRoom: maxCached}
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
	if _, ok := errors.AsType[limitError](err); ok {
		return err
	}
	return fmt.Errorf("the workbook is damaged or cut off (%w); save it again, and make sure that .gitattributes does not treat it as text", err)
}

// relationship is a link from one part to another.
type relationship struct {
	ID     string `xml:"Id,attr"`
	Type   string `xml:"Type,attr"`
	Target string `xml:"Target,attr"`
}

func relationshipsPart(name string) string {
	folder, base := path.Split(name)
	return folder + "_rels/" + base + ".rels"
}

// relationshipsOf returns the links of a part, or of the package for "". Their Type is only its last word, such as
// worksheet, which the strict and the transitional standard share. Their Target is a key of w.parts.
func (w *openBook) relationshipsOf(name string) ([]relationship, error) {
	folder, _ := path.Split(name)
	var list struct {
		Relationships []relationship `xml:"Relationship"`
	}
	err := decodePart(w.parts[relationshipsPart(name)], w.rules, &list)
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
		Calculation struct {
			OnLoad string `xml:"fullCalcOnLoad,attr"`
		} `xml:"calcPr"`
		Sheets []struct {
			Name  string `xml:"name,attr"`
			State string `xml:"state,attr"`
			Link  string `xml:"id,attr"`
		} `xml:"sheets>sheet"`
	}
	if err := decodePart(w.parts[links[main].Target], w.rules, &list); err != nil {
		return err
	}
	w.from1904 = list.Properties.Date1904
	w.awaitsCalculation = isTrue([]byte(list.Calculation.OnLoad))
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
		w.sheets = append(w.sheets, &sheet{book: w, name: listed.Name, hidden: hidden, partName: target, part: w.parts[target]})
	}
	return nil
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
func decodePart(part *zip.File, r rules, into any) error {
	if part != nil && part.UncompressedSize64 > maxLoaded {
		return tooLarge(maxLoaded)
	}
	content, err := openPart(part)
	if err == nil {
		err = xml.NewTokenDecoder(&shallowTokens{decoder: xml.NewDecoder(content), rules: r}).Decode(into)
	}
	if err != nil {
		return damaged(err)
	}
	return nil
}
