package postgis

import "testing"

func TestEncodingsHoldOnlyTheirCharacters(t *testing.T) {
	for name, texts := range map[string][2]string{
		"LATIN1": {"ö", "€"}, "LATIN2": {"ł", "ñ"}, "LATIN5": {"ğ", "ð"}, "LATIN7": {"ų", "ñ"}, "LATIN9": {"€", "¤"}, "LATIN10": {"ș", "ñ"},
		"WIN1252": {"€", "ł"}, "WIN1251": {"ж", "ö"}, "WIN866": {"ж", "ö"}, "WIN874": {"ก", "ö"}, "KOI8R": {"ж", "ї"}, "KOI8U": {"ї", "ö"},
		"ISO_8859_7": {"λ", "ö"}, "EUC_JP": {"東", "한"}, "EUC_KR": {"한", "ก"}, "EUC_CN": {"东", "한"},
	} {
		if e := encodingNamed(name); !e.holds(texts[0]) || e.holds(texts[1]) {
			t.Errorf("%s must have %s and not %s", name, texts[0], texts[1])
		}
	}
	if !encodingNamed("UTF8").holds("東") || !encodingNamed("SQL_ASCII").holds("東") {
		t.Error("UTF8 and SQL_ASCII hold every text")
	}
}
