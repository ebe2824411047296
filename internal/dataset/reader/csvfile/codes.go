package csvfile

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"math/bits"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/cell"
)

// maxRemembered limits how many numbers of a file are kept to find two spellings of one number.
const maxRemembered = 1 << 20

// protectCodes makes sure that no value changes by becoming a number. A column with such a value is a string, unless its
// type is stated; then the file is refused. The type in a layer is often a guess from an earlier export.
func (t *table) protectCodes(ctx context.Context, properties []*column) error {
	numeric := slices.DeleteFunc(slices.Clone(properties), func(c *column) bool {
		coordinate := (c.index == t.at.x || c.index == t.at.y) && c.kind == "number"
		return coordinate || !isNumeric(c.kind)
	})
	collisions, err := t.findCollisions(ctx, numeric)
	if err != nil {
		return err
	}
	for _, c := range numeric {
		line := cmp.Or(c.doubtfulLine(t.mark, t.delimiter), collisions[c])
		stated := c.declared != "" || t.in.Types[c.name] != ""
		if line == 0 && !stated && c.mayHaveLists() {
			line = c.ambiguousLine
		}
		switch {
		case line == 0:
		case c.declared != "":
			return c.misfit(line)
		case t.in.Types[c.name] != "":
			return fmt.Errorf("%w; as a number it could lose digits or change its meaning", c.misfit(line))
		default:
			c.kind = "string"
			t.out.Warn(textWarning(line, c.name, true))
		}
	}
	return nil
}

func isNumeric(kind string) bool { return kind == "integer" || kind == "number" }

// textWarning says why a column that looks numeric is a string.
func textWarning(line int, name string, strict bool) reader.Warning {
	advice := "give it the type integer or number in properties"
	if strict {
		advice = "export them without separators of thousands, or declare its type in a .csvt file"
	}
	return reader.Warning{
		Code: "read_as_text", Column: name,
		Message: fmt.Sprintf("line %d: column %q is read as text, because the separators between its digits can mean "+
			"several things; if it has numbers, %s", line, name, advice),
	}
}

// misfit returns the error for a value that does not have the stated type of its column.
func (c *column) misfit(line int) error {
	if c.declared == c.kind {
		return fmt.Errorf("line %d: the value of column %q does not fit the type %s that the .csvt declares; correct the value, or the .csvt", line, c.name, c.kind)
	}
	return cell.Misfit("line "+strconv.Itoa(line), c.name, c.kind)
}

// doubtfulLine returns the first line whose value may be a code, a list, or a number with another decimal mark, or 0.
func (c *column) doubtfulLine(fileMark, delimiter byte) int {
	chosen := c.point
	if c.mark == ',' {
		chosen = c.comma
	}
	// 2.000 is two or two thousand. Nobody gives integers three decimals, and among semicolons a point is rarely decimal.
	threeDecimals := c.ambiguousLine > 0 && chosen.forms&cell.Decimal != 0
	pointAmongSemicolons := delimiter == ';' && c.mark == '.' && c.comma.fits()
	switch {
	case chosen.codeLine > 0:
		return chosen.codeLine
	case !chosen.fits(): // emit reports it
		return 0
	case threeDecimals && c.kind == "integer":
		return c.ambiguousLine
	case c.declared != "":
		return 0
	case threeDecimals && pointAmongSemicolons:
		return c.ambiguousLine
	case chosen.groupedLine > 0 && !chosen.groupsDecimals: // "101,102" can be two bus routes
		return chosen.groupedLine
	case c.mark == ',' && fileMark != ',' && delimiter == ',': // and so can "1,5"
		return c.point.failedLine
	}
	return 0
}

// mayHaveLists reports whether a column with decimal commas has only integers and values like 101,102, which can be two bus
// routes. One value like 2,5 shows that its commas are decimal, and so does a fixed number of decimals.
func (c *column) mayHaveLists() bool {
	return c.mark == ',' && c.hasInteger && c.point.fits()
}

// fractions sums up the decimals of a column's numbers.
type fractions struct {
	lengths uint64 // a bit for each number of decimals
	padded  bool   // some end with a zero, as in 12.10
}

// fractionOf returns the decimals of a number. It is empty if they are all zero, because 3.0 is no other code than 3.
func fractionOf(text []byte) []byte {
	fraction := text[bytes.LastIndexAny(text, ".,")+1:]
	if len(fraction) == len(text) || bytes.ContainsAny(fraction, "eE") || len(bytes.TrimRight(fraction, "0")) == 0 {
		return nil
	}
	return fraction
}

func (f *fractions) add(text []byte) {
	if fraction := fractionOf(text); len(fraction) > 0 {
		f.lengths |= 1 << min(len(fraction), 63)
		f.padded = f.padded || fraction[len(fraction)-1] == '0'
	}
}

// findCollisions returns the first line, by column, on which a second text gives the same number, as the parcels 12.1 and
// 12.10 do. It reads the file again only if a column can have such texts.
func (t *table) findCollisions(ctx context.Context, numeric []*column) (map[*column]int, error) {
	suspects := slices.DeleteFunc(slices.Clone(numeric), func(c *column) bool {
		return c.declared != "" || !c.fractions.padded || bits.OnesCount64(c.fractions.lengths) < 2
	})
	if len(suspects) == 0 {
		return nil, nil
	}
	type value struct {
		column int
		number float64
	}
	decimals := map[value]int{}
	collisions := map[*column]int{}
	var scratch []byte
	_, err := t.eachRow(ctx, nil, func(r row) error {
		cells := r.Cells
		line := r.Line
		for _, c := range suspects {
			text := bytes.TrimSpace(cells[c.index])
			length := len(fractionOf(text))
			scratch, _ = cell.AppendNumber(scratch[:0], text, c.mark)
			if length == 0 || len(scratch) == 0 || collisions[c] > 0 {
				continue
			}
			number, _ := strconv.ParseFloat(string(scratch), 64) // it is a JSON number
			earlier, seen := decimals[value{c.index, number}]
			if seen && earlier != length {
				collisions[c] = line
			} else if len(decimals) < maxRemembered {
				decimals[value{c.index, number}] = length
			}
		}
		return nil
	})
	return collisions, err
}
