package prose

import (
	"slices"
	"testing"
)

func TestParagraphs(t *testing.T) {
	got := Paragraphs("\nOne,\nstill one.\r\n \r\n\r\nTwo.\n\n")
	if want := []string{"One,\nstill one.", "Two."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyWebAddressesBecomeLinks(t *testing.T) {
	for text, want := range map[string][]string{
		"See https://example.org/a?b=1&c=2.":                       {"https://example.org/a?b=1&c=2"},
		"(HTTP://example.org/Bern_(Stadt)), <https://example.net>": {"HTTP://example.org/Bern_(Stadt)", "https://example.net"},
		"[the law](https://example.org/law)applies":                {"https://example.org/law"},
		"„https://example.org/ü“ «https://example.net»":            {"https://example.org/ü", "https://example.net"},
		"详见https://example.org/数据。谢谢":                              {"https://example.org/数据"},
		`https://example.org/"onclick="x`:                          {"https://example.org/"},
		"javascript:alert(1) data:text/html,x ftp://example.org":   nil,
		"mailto:geo@example.org //example.org www.example.org":     nil,
		"https:// https://. https:///path xhttps://example.org":    nil,
	} {
		var whole string
		var links []string
		for _, span := range Spans(text) {
			whole += span.Text
			if span.IsLink {
				links = append(links, span.Text)
			}
		}
		if whole != text || !slices.Equal(links, want) {
			t.Errorf("%q: got the text %q with the links %q", text, whole, links)
		}
	}
}
