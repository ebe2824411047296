package projection

import (
	"bytes"
	"cmp"
	"compress/gzip"
	_ "embed" // for the tables
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
)

// datumTable has the datums; its first lines describe the columns.
//
//go:embed data/datums.txt
var datumTable string

// transformationTable replaces datumTable from dialects.StrictImport on. It has every transformation of the registry that
// needs no grid, in PROJ's order of preference.
//
//go:embed data/transformations.txt
var transformationTable string

// systemTable has all geographic and projected systems of the EPSG Geodetic Parameter Dataset in PROJ 9.1 that can be
// written as well-known text of OGC 01-009: on each line a code, a tab, and the definition, sorted by code.
//
//go:embed data/systems.txt.gz
var systemTable []byte

// area is a box in degrees. west is greater than east if it crosses the antimeridian.
type area struct{ south, north, west, east float64 }

// shift converts geocentric coordinates of a datum to WGS 84. It has lengths in metres, angles in seconds of arc
// (position vector), and a scale in parts per million.
type shift struct {
	area

	tx, ty, tz, rx, ry, rz, s float64
	accuracy                  float64 // as EPSG states it, in metres; 0 if the table does not say
}

// datum is a datum whose coordinates can be converted to WGS 84.
type datum struct {
	code       int     // EPSG code
	geographic int     // EPSG code of its geographic system; 0 if there is none
	a          float64 // semi-major axis of its ellipsoid, metres
	name       string
	areas      []area // of use
	shifts     []shift
}

// datums are all datums, and ways to find them.
type datums struct {
	list []datum // sorted by code
	// codes has the code of each datum by its simple name. Datums that count longitudes from a capital are included.
	codes map[string]int
	// greenwich has, for a datum that counts longitudes from a capital, the code of the one that has the same parameters
	// and counts them from Greenwich.
	greenwich map[int]int
	// horizontal has the code of the horizontal part of each compound or 3D CRS.
	horizontal map[int]int
}

// The tables are read at their first use.
var (
	knownDatums          = sync.OnceValue(func() datums { return readDatums(datumTable) })
	knownTransformations = sync.OnceValue(func() datums { return readDatums(transformationTable) })
)

func readDatums(table string) datums {
	known := datums{codes: map[string]int{}, greenwich: map[int]int{}, horizontal: map[int]int{}}
	register := func(code int, names []string) {
		for _, name := range names {
			known.codes[simpleName(name)] = code
		}
	}
	for line := range strings.Lines(table) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		switch fields[0] {
		case "D":
			n := numbers(fields[1:4])
			known.list = append(known.list, datum{code: int(n[0]), geographic: int(n[1]), a: n[2], name: fields[4]})
			register(int(n[0]), fields[4:])
		case "A":
			n := numbers(fields[1:])
			last := &known.list[len(known.list)-1]
			last.areas = append(last.areas, area{n[0], n[1], n[2], n[3]})
		case "S":
			// the accuracy is optional
			n := append(numbers(fields[1:]), 0)
			last := &known.list[len(known.list)-1]
			last.shifts = append(last.shifts, shift{area{n[0], n[1], n[2], n[3]}, n[4], n[5], n[6], n[7], n[8], n[9], n[10], n[11]})
		case "T":
			n := numbers(fields[1:3])
			known.greenwich[int(n[0])] = int(n[1])
			register(int(n[0]), fields[3:])
		case "H":
			n := numbers(fields[1:])
			known.horizontal[int(n[0])] = int(n[1])
		}
	}
	return known
}

// numbers reads numbers of an embedded table, which tests check.
func numbers(fields []string) []float64 {
	values := make([]float64, len(fields))
	for i, field := range fields {
		var err error
		values[i], err = strconv.ParseFloat(field, 64)
		if err != nil {
			panic(err)
		}
	}
	return values
}

// simpleName reduces the name of a datum to small letters and digits, without the D_ of Esri: programs write the same name
// with spaces, underscores or other signs.
func simpleName(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, strings.TrimPrefix(name, "D_"))
}

// byCode returns the datum with an EPSG code, or nil.
func (d datums) byCode(code int) *datum {
	i, found := slices.BinarySearchFunc(d.list, code, func(one datum, code int) int { return cmp.Compare(one.code, code) })
	if !found {
		return nil
	}
	return &d.list[i]
}

// ofSystem returns the code of the datum of a geographic system, or 0 if it is not known.
func (d datums) ofSystem(geographic int) int {
	i := slices.IndexFunc(d.list, func(one datum) bool { return geographic != 0 && one.geographic == geographic })
	if i < 0 {
		return 0
	}
	return d.list[i].code
}

// definitions reads the table of systems at the first use.
var definitions = sync.OnceValue(func() string { return unzip(systemTable) })

func unzip(table []byte) string {
	unzipped, err := gzip.NewReader(bytes.NewReader(table))
	if err != nil {
		panic(err) // not reached: the table is embedded in the program
	}
	text, err := io.ReadAll(unzipped)
	if err != nil {
		panic(err) // as above
	}
	return string(text)
}

// Definition returns the well-known text (OGC 01-009) of the geographic or projected system with an EPSG code, or false if
// the code is not known.
func Definition(code int) (string, bool) {
	if code <= 0 { // most files name no system, and the table takes megabytes
		return "", false
	}
	table := definitions()
	low := 0
	high := len(table)
	for low < high {
		begin := strings.LastIndexByte(table[:(low+high)/2], '\n') + 1
		line, _, _ := strings.Cut(table[begin:], "\n")
		number, definition, _ := strings.Cut(line, "\t")
		found, err := strconv.Atoi(number)
		switch {
		case err != nil:
			return "", false // not reached: tests read the whole table
		case found == code:
			return definition, true
		case found < code:
			low = begin + len(line) + 1
		default:
			high = begin
		}
	}
	return "", false
}
