package layeredit

import (
	"bytes"
	"encoding/csv"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

var exports = flag.Uint64("exports", 60, "how many pairs of exports TestSecondExport tries")

// sheet is a table in a spreadsheet. Its cells are strings, or numbers as float64.
type sheet struct {
	names []string
	rows  []map[string]any
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

// addRow adds a row whose values are harmless, as those of a small first export often are.
func (s *sheet) addRow(random *rand.Rand) map[string]any {
	row := map[string]any{
		"name": pick(random, "Mühle", "Café", "Mill"), "zip": strconv.Itoa(10_000 + random.IntN(80_000)), "routes": strconv.Itoa(100 + random.IntN(99)),
		"parcel": fmt.Sprintf("12.%d", 1+random.IntN(9)), "people": float64(random.IntN(999)), "depth": float64(1+random.IntN(999)) / 10,
		"lat": 48 + float64(1+random.IntN(999))/1e4, "lon": 11 + float64(1+random.IntN(999))/1e4,
	}
	s.rows = append(s.rows, row)
	return row
}

// edit changes the sheet as its owner would in the next week.
func (s *sheet) edit(random *rand.Rand) {
	row := s.addRow(random)
	switch random.IntN(7) {
	case 0:
		row["zip"] = pick(random, "01067", "00501", "12E3", "+493511234", "12345678901234567890", "10115-1234")
	case 1:
		row["routes"] = pick(random, "101,102", "101 102", "N7", "007")
	case 2:
		s.rows[0]["parcel"] = "12.1"
		row["parcel"] = "12.10"
	case 3:
		row["people"] = pick(random, 2000.0, 12_500, 1_234_567)
	case 4:
		row["people"] = pick(random, 2.5, 1.234)
	case 5:
		row["depth"] = pick(random, 1.234, 1234.5, 2000)
	case 6:
		random.Shuffle(len(s.names), func(i, j int) { s.names[i], s.names[j] = s.names[j], s.names[i] })
	}
}

// export saves the sheet in a random locale and encoding. It returns the file, the encoding that its owner has to declare,
// and the text of each cell.
func (s *sheet) export(t *testing.T, random *rand.Rand) (file, declared string, texts [][]string) {
	t.Helper()
	locale := pick(random, [3]string{",", ".", ","}, [3]string{";", ",", "."}, [3]string{"\t", ",", " "}, [3]string{";", ".", "'"})
	grouped := random.IntN(2) == 0
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	w.Comma = rune(locale[0][0])
	w.UseCRLF = random.IntN(2) == 0
	for _, row := range s.rows {
		var cells []string
		for _, name := range s.names {
			number, isNumber := row[name].(float64)
			if !isNumber {
				cells = append(cells, row[name].(string))
				continue
			}
			whole, fraction, _ := strings.Cut(strconv.FormatFloat(number, 'f', -1, 64), ".")
			for at := len(whole) - 3; grouped && at > 0; at -= 3 {
				whole = whole[:at] + locale[2] + whole[at:]
			}
			cells = append(cells, strings.TrimSuffix(whole+locale[1]+fraction, locale[1]))
		}
		texts = append(texts, cells)
	}
	err := w.WriteAll(append([][]string{s.names}, texts...))
	saved := pick[encoding.Encoding](random, unicode.UTF8, unicode.UTF8BOM, charmap.Windows1252, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM))
	file, encodeErr := saved.NewEncoder().String(out.String())
	if err != nil || encodeErr != nil {
		t.Fatal(err, encodeErr)
	}
	if saved == charmap.Windows1252 {
		declared = "windows-1252"
	}
	return file, declared, texts
}

// expect checks that each value is the text of its cell, or the number that the cell stands for.
func (s *sheet) expect(t *testing.T, served []map[string]any, texts [][]string) {
	t.Helper()
	if len(served) != len(s.rows) {
		t.Fatalf("%d of %d rows are served", len(served), len(s.rows))
	}
	for i, row := range s.rows {
		for j, name := range s.names {
			got := served[i][name]
			text := texts[i][j]
			number, isNumber := got.(float64)
			verbatim := isNumber && strconv.FormatFloat(number, 'f', -1, 64) == text && row[name] == text
			if got != text && got != row[name] && !verbatim {
				t.Errorf("%s: %q stands for %#v, and is served as %#v", name, text, row[name], got)
			}
		}
	}
}

// A layer is added from one export, and the next one is edited and saved differently. Every value is served as the file
// has it, or the commit is refused; then an update leads to the right values.
func TestSecondExport(t *testing.T) {
	t.Parallel()
	base := seed.Get(t)
	var accepted, refused int
	for round := range *exports {
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			random := rand.New(rand.NewPCG(base, round))
			r := newRepository(t)
			s := &sheet{names: []string{"name", "zip", "routes", "parcel", "people", "depth", "lat", "lon"}}
			for range 2 + random.IntN(4) {
				s.addRow(random)
			}
			first, before, _ := s.export(t, random)
			r.add("places.csv", first, Options{Encoding: before})
			for range 1 + random.IntN(2) {
				s.edit(random)
			}
			second, after, texts := s.export(t, random)
			r.write("places.csv", second)
			if after != before {
				r.update("places", Settings{"encoding": after})
			}
			served, refusal := r.served("places")
			if refusal == nil {
				accepted++
			} else {
				refused++
				if !strings.Contains(refusal.Error(), "honua layer add --update") {
					t.Errorf("no way forward: %v", refusal)
				}
				r.update("places", nil)
				served, refusal = r.served("places")
				r.must(refusal)
			}
			s.expect(t, served, texts)
		})
	}
	t.Logf("%d second exports are served at once, and %d after an update", accepted, refused)
	if refused == 0 {
		t.Error("no export was refused")
	}
}

func TestWordsInACodePageAreShown(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	added := r.add("towns.csv", "name;lat;lon\nPlze\xf2;49,7;13,4\nStar\xe1 P\xf8erov;49,5;17,5\nPlze\xf2ka;49,7;13,4\n",
		Options{Encoding: "windows-1252"})
	if want := []string{"Plzeò", "Stará", "Pøerov"}; !slices.Equal(added.Samples, want) {
		t.Errorf("the samples are %q, want %q", added.Samples, want)
	}
	if got := r.update("towns", Settings{"encoding": "windows-1250"}); !slices.Contains(got.Samples, "Plzeň") {
		t.Errorf("after the update, the samples are %q", got.Samples)
	}
}

func TestUpdateRemovesAStaleEncoding(t *testing.T) {
	t.Parallel()
	const text = "name,lat,lon\n北京,39.9,116.4\n"
	legacy, err := simplifiedchinese.GBK.NewEncoder().String(text)
	r := newRepository(t)
	r.must(err)
	r.add("towns.csv", legacy, Options{Encoding: "gbk"})
	r.write("towns.csv", text)
	r.update("towns", Settings{"encoding": ""})
	if served, err := r.served("towns"); err != nil || served[0]["name"] != "北京" {
		t.Errorf("%v, %v", served, err)
	}
}
