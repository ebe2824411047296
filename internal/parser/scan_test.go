package parser

import (
	"bytes"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rogpeppe/go-internal/txtar"
)

// everyToken has each kind of token and escape sequence, a duplicate key, and white space wherever it may be.
const everyToken = " {\"a\" : [ -0.5e+10 , 0 ,1E2, true,false , null ] ,\r\n\t" +
	`"\u0061":{ },"é\"\\\/\b\f\n\r\t":[[ ],{"b":"\ud83d\uDE00\ufffd"}]} `

// checkScansAsReleased compares the tape, or the position and the text of the error, with that of the released scanner.
func checkScansAsReleased(t *testing.T, content []byte, comments bool) {
	t.Helper()
	want, wantErr := releasedScan(content, comments)
	scanned := bytes.Clone(content)
	got, gotErr := scan(scanned, comments)
	switch {
	case !bytes.Equal(scanned, content): // the decoder overwrites tokens in any buffer other than a bytes.Buffer
		t.Fatalf("%.200q: the text has become %.200q", content, scanned)
	case wantErr != nil || gotErr != nil:
		if wantErr == nil || gotErr == nil || *gotErr != *wantErr {
			t.Fatalf("%.200q: the error is %+v, want %+v", content, gotErr, wantErr)
		}
	case !slices.Equal(got.nodes, want.nodes):
		t.Fatalf("%.200q: the nodes are %.20v, want %.20v", content, got.nodes, want.nodes)
	case !slices.Equal(got.duplicates, want.duplicates):
		t.Fatalf("%.200q: the duplicates are %v, want %v", content, got.duplicates, want.duplicates)
	}
}

// checkDialectsScanAsReleased checks a text as dialect 1 scans it, and as the later ones do, with and without its
// comments. No other difference between dialects reaches the scanner.
func checkDialectsScanAsReleased(t *testing.T, content []byte) {
	t.Helper()
	if !utf8.Valid(content) { // it is refused before it is scanned
		return
	}
	checkScansAsReleased(t, content, false)
	checkScansAsReleased(t, content, true)
	relaxed, _ := relax(content)
	checkScansAsReleased(t, relaxed, true)
}

// A stored version keeps its meaning (I6), even if a release of Go changes jsontext.
func FuzzScanAgreesWithTheReleasedScanner(f *testing.F) {
	paths, err := filepath.Glob("testdata/*/*.txtar")
	if err != nil || len(paths) == 0 {
		f.Fatal(paths, err)
	}
	for _, path := range paths {
		archive, err := txtar.ParseFile(path)
		if err != nil {
			f.Fatal(err)
		}
		for _, file := range archive.Files {
			f.Add(file.Data)
		}
	}
	f.Add([]byte(everyToken))
	f.Add([]byte("[1, /* two */ 2, // three\n {\"a\": 3,},]"))
	f.Fuzz(checkDialectsScanAsReleased)
}

// Each text is cut off, loses a byte, and gains or replaces one, at every offset.
func TestScanAgreesWithTheReleasedScannerOnEveryTypo(t *testing.T) {
	const typos = "{}[],:\"'\\/#-+.019eEdDutnx \n\r\t\f\x00\x1f\x7fé\u00a0\ufeff"
	for _, text := range []string{everyToken, `"a\n"`, "-10.5e3", "0", "null", "true", "[]"} {
		for at := range len(text) + 1 {
			before := text[:at]
			after := text[min(at+1, len(text)):]
			checkDialectsScanAsReleased(t, []byte(before))
			checkDialectsScanAsReleased(t, []byte(before+after))
			for _, typo := range typos {
				checkDialectsScanAsReleased(t, []byte(before+string(typo)))
				checkDialectsScanAsReleased(t, []byte(before+string(typo)+after))
				checkDialectsScanAsReleased(t, []byte(before+string(typo)+text[at:]))
			}
		}
	}
}

func TestScanAgreesWithTheReleasedScannerAtTheLimits(t *testing.T) {
	for _, depth := range []int{maxDepth, maxDepth + 1} {
		checkDialectsScanAsReleased(t, []byte(strings.Repeat("[", depth)+strings.Repeat("]", depth)))
		checkDialectsScanAsReleased(t, []byte(strings.Repeat(`{"a":`, depth)+"1"+strings.Repeat("}", depth)))
	}
	// The list and its elements leave room for two more nodes.
	almostFull := append([]byte("["), bytes.Repeat([]byte("0,"), maxValues-3)...)
	for _, end := range []string{"1,2]", "1,2,3]", "1,2,x]", `1,{"a":2}]`} {
		checkScansAsReleased(t, slices.Concat(almostFull, []byte(end)), false)
	}
}
