package xlsx

import (
	"encoding/xml"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

// The limits are checked against the sizes that the archive states, before anything is unpacked. archive/zip fails if a part
// exceeds its stated size. Real workbooks unpack to about ten times their size.
const (
	maxRatio    = 200
	minUnpacked = 16 << 20
	maxUnpacked = 2 << 30
	// maxLoaded limits each part that is held in memory.
	maxLoaded = 256 << 20
	// maxDepth limits the nesting of XML. Excel needs about ten levels.
	maxDepth = 100
	// maxFormatBytes limits a number format. Excel allows 255 characters.
	maxFormatBytes = 1024
)

// limitError says that a workbook is sound, but past a limit.
type limitError string

func (e limitError) Error() string { return string(e) }

func tooLarge(limit uint64) error {
	return limitError(fmt.Sprintf("the workbook unpacks to more than its limit of %d MiB; save the sheet as CSV UTF-8, and publish that", limit>>20))
}

// rules are those of one dialect.
type rules model.Dialect

func (r rules) showsValues() bool { return r >= dialects.ShownValues }

func (r rules) hasGrids() bool { return r >= dialects.SheetGrids }

func (r rules) isBounded() bool { return r >= dialects.BoundedWorkbooks }

func (r rules) checkDepth(depth int) error {
	if depth > maxDepth && r.isBounded() {
		return limitError(fmt.Sprintf("the XML of the workbook is nested deeper than its limit of %d levels; save it again", maxDepth))
	}
	return nil
}

// checkProduced applies the limit of the parts to the bytes that are made of them. A part has a text or the name of a
// column once, but each feature gets a copy.
func (w *openBook) checkProduced(bytes int64) error {
	if w.rules.isBounded() && uint64(bytes) > w.limit {
		return limitError(fmt.Sprintf("the features would take more than the workbook's limit of %d MiB, because a text counts each time that it is used; "+
			"save the sheet as CSV UTF-8, and publish that", w.limit>>20))
	}
	return nil
}

// shallowTokens applies maxDepth to a decoder.
type shallowTokens struct {
	decoder *xml.Decoder
	rules   rules
	depth   int
}

func (s *shallowTokens) Token() (xml.Token, error) {
	token, err := s.decoder.RawToken()
	switch token.(type) {
	case xml.StartElement:
		s.depth++
		if err := s.rules.checkDepth(s.depth); err != nil {
			return nil, err
		}
	case xml.EndElement:
		s.depth--
	}
	return token, err
}
