package layeredit

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/dataset/pairing"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/syntax/charset"
	"github.com/honua-io/honua-gitops/internal/syntax/shell"
)

// judgeFirstVersion adds the signs that the first plan will raise to the findings. It refuses the layer if a sign shows that
// the file does not say how to read it.
func (e *Editor) judgeFirstVersion(ctx context.Context, source model.DataSource, found *inspection) error {
	x, err := e.indexes.Open(ctx, found.specFor(source))
	if err != nil {
		return err
	}
	defer x.Close()
	first, err := compare.JudgeFirstVersion(ctx, compare.ReviewSide{Index: x, Layer: &found.Layer, FileName: path.Base(source.Files[0].Path)})
	if err != nil {
		return err
	}
	if first.Fit != projection.Fits && found.options["x"] != "" && guessesTypes(source) { // a .csvt declares the axes
		err := axesError(first.Fit, x.SRID(), found.options["x"], found.options["y"])
		return reader.Ask(err, reader.LocationTrial(found.options["y"], found.options["x"], ""))
	}
	isGarbled := slices.ContainsFunc(first.Signs, func(sign datachange.Sign) bool { return sign.Code == model.SignGarbledText })
	if page := x.CodePage(); page != "" && source.Options.Encoding == "" && (isGarbled || wasUTF8(found.samples, page)) {
		return fmt.Errorf("it declares the encoding %s, which gives garbled text: %s; name the right one with --encoding, such as utf-8",
			page, strings.Join(found.samples, ", "))
	}
	for _, sign := range first.Signs {
		found.Findings = append(found.Findings, geo.Finding{Warning: true, Message: signWarning(sign, source)})
	}
	if x.GeometryType() == "Geometry" && x.Extent() != nil {
		found.Findings = append(found.Findings, geo.Finding{
			Warning: true, Message: "it mixes points, lines or polygons, and QGIS shows only one kind of them; for such readers, publish a layer for each kind",
		})
	}
	return nil
}

// wasUTF8 reports whether the bytes from which a code page has read some words are UTF-8, which is hardly ever an accident.
func wasUTF8(words []string, codePage string) bool {
	page, _ := charset.Lookup(codePage)
	written, err := page.NewEncoder().String(strings.Join(words, " "))
	return err == nil && written != "" && utf8.ValidString(written)
}

func axesError(fit projection.Fit, srid int, x, y string) error {
	x = shell.QuoteIfNeeded(x)
	y = shell.QuoteIfNeeded(y)
	remedy := "check --srid"
	if fit == projection.FitsSwapped {
		remedy = fmt.Sprintf("add --x %s --y %s", y, x)
	}
	return fmt.Errorf("%s; %s, or add --x %s --y %s to keep the positions as they are", pairing.MisfitMessage(fit, srid), remedy, x, y)
}

func signWarning(sign datachange.Sign, source model.DataSource) string {
	text := sign.Code + ": " + sign.Message
	if sign.Rows != "" {
		text += " (" + sign.Rows + ")"
	}
	if sign.Code == model.SignGarbledText && source.Options.Encoding != "" {
		text += "; the encoding " + source.Options.Encoding + " may be wrong or stale"
	}
	return text + "; if the data are right, list " + sign.Code + " in the layer's expectedChanges"
}
