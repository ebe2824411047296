package charset

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
)

func section(content string) *io.SectionReader {
	return io.NewSectionReader(strings.NewReader(content), 0, int64(len(content)))
}

func TestByteOrderMarkWinsOverTheDeclaration(t *testing.T) {
	for _, test := range []struct{ content, declared, want string }{
		{"Plzeň", "", "Plzeň"},
		{"\xef\xbb\xbfPlzeň", "windows-1250", "Plzeň"},
		{"\xff\xfee\x00\x48\x01", "windows-1250", "eň"},
		{"\xfe\xff\x00e\x01\x48", "", "eň"},
		{"Plze\xf2", "cp1250", "Plzeň"},
		{"Zürich", "latin1", "ZÃ¼rich"},
		{"\xbc\xad\xbf\xef", "MS949", "서울"},
		{"\xa5\x78\xa5\x5f", "MS950", "台北"},
		{"", "", ""},
	} {
		text, err := io.ReadAll(NewReader(section(test.content), test.declared))
		if err := errors.Join(err, Validate(section(test.content), test.declared)); err != nil || string(text) != test.want {
			t.Errorf("%q as %q is %q, %v", test.content, test.declared, text, err)
		}
	}
}

func TestValidateNamesTheLineAndTheWord(t *testing.T) {
	long := strings.Repeat("€", 100_000) // several buffers without a separator
	for _, test := range []struct{ content, declared, want, word string }{
		{"a\nb;Plze\xf2;c", "", "line 2 is not UTF-8", "Plze\xf2"},
		{"\xef\xbb\xbfa\n\xfc", "windows-1252", "line 2 is not UTF-8", "\xfc"},
		{strings.Repeat("Zürich\n", 50_000) + "K\xf6ln", "", "line 50001 is not UTF-8", "K\xf6ln"},
		{"a" + long + "\n\xff", "", "line 2 is not UTF-8", "\xff"},
		{"a\n\n\xff", "shift_jis", "line 3 is not shift_jis", ""},
	} {
		failure, ok := errors.AsType[*Error](Validate(section(test.content), test.declared))
		if !ok || failure.Error() != test.want || firstWord(failure) != test.word {
			t.Errorf("%.20q: got %#v, want %s at %q", test.content, failure, test.want, test.word)
		}
	}
}

func TestReadingsIncludeTheRightOne(t *testing.T) {
	for word, want := range map[string]Reading{
		"Plze\xf2":         {"windows-1250", "Plzeň"},
		"Mu\xf0la":         {"windows-1254", "Muğla"},
		"\xd0iauliai":      {"windows-1257", "Šiauliai"},
		"\x93\x8c\x8b\x9e": {"shift_jis", "東京"},
		"\xa5\x78\xa5\x5f": {"big5", "台北"},
	} {
		if got := readingsOf(t, word); !slices.Contains(got, want) {
			t.Errorf("%q: got %v, want %v among them", word, got, want)
		}
	}
}

func firstWord(failure *Error) string {
	if len(failure.Sample.words) == 0 {
		return ""
	}
	return string(failure.Sample.words[0])
}

func readingsOf(t *testing.T, text string) []Reading {
	t.Helper()
	failure, ok := errors.AsType[*Error](Validate(section(text), ""))
	if !ok {
		t.Fatalf("%q is valid", text)
	}
	return failure.Readings()
}

func TestReadingsAllDiffer(t *testing.T) {
	// The first word is the same in both code pages, and the one that differs is beyond the first buffer.
	polish := "Krak\xf3w\n" + strings.Repeat("Radom\n", 20_000) + "Gda\xf1sk"
	for text, want := range map[string][]Reading{
		"M\xfcller": {{"windows-1252", "Müller"}, {"windows-1251", "Mьller"}},
		polish:      {{"windows-1252", "Kraków, Gdañsk"}, {"windows-1250", "Kraków, Gdańsk"}},
	} {
		got := readingsOf(t, text)
		if len(got) < 2 || !slices.Equal(got[:2], want) || countTexts(got) != len(got) {
			t.Errorf("%.10q: got %v, want %v first", text, got, want)
		}
	}
}

func TestLongJapaneseTextKeepsItsEncodingAmongTheReadings(t *testing.T) {
	page, _ := Lookup("shift_jis")
	text, err := page.NewEncoder().String("a" + strings.Repeat("東京都", 12) + "港区アーク森ビル12ｶｲ" + strings.Repeat("和歌山県の公共施設1", 5) + "表示")
	if err != nil {
		t.Fatal(err)
	}
	if got := readingsOf(t, text); !slices.ContainsFunc(got, func(r Reading) bool { return r.Encoding == "shift_jis" }) {
		t.Errorf("got %v", got)
	}
}
