package profile

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// add passes a value on as a database does if it is a string, and otherwise as a file does.
func add(c *Column, value any) {
	switch v := value.(type) {
	case string:
		c.AddText(v)
	case json.RawMessage:
		c.AddJSON(v)
	default:
		encoded, err := json.Marshal(v)
		if err != nil {
			panic(err)
		}
		c.AddJSON(encoded)
	}
}

func summarize(values ...any) Summary {
	var c Column
	for _, value := range values {
		add(&c, value)
	}
	return c.Summary()
}

func TestPhoneNumbersAreFoundAloneAndInRemarks(t *testing.T) {
	for _, number := range []string{
		"030 1234567", "030/1234567", "030 / 123 45 67", "(030) 12345-0", "0171-1234567", "Tel. 0612345678",
		"(555) 123-4567", "555-123-4567", "555.123.4567", "1-800-555-0199", "555-123-4567x12",
		"044 668 18 00", "044\u00a0668\u00a018\u00a000", "06 12 34 56 78", "06.12.34.56.78", "020 7946 0958",
		"02 123 45 67", "073-441-2000", "(11) 91234-5678", "912 34 56 78", "32 12 34 56", "138 0013 8000",
		"+41 44 668 18 00", "+41446681800", "+49 (0)30 1234567", "(+34) 912 345 678", "0041 44 668 18 00",
		"Tel. 668 18 00", `{"phone":"5551234567"}`, `["a\n030 1234567"]`, "電話073-441-2000",
		"030 1234567 / 030 7654321", "since 2019 030 1234567", "０７３－４４１－２０００", "07357-2-0000",
		"07700900007/07700900008", "202-555-0100/202-555-0101", "07700900007/07700900008/07700900009", "Tel. 6681800/6681801",
		"015112345678", "081234567890", "0812345678901",
	} {
		for _, text := range []string{number, "Key with Ms Example, " + number + ". Ring twice"} {
			encoded, _ := json.Marshal(text) // a string always has JSON
			if summarize(text).Phones.Count != 1 || !DetectorFor("remarks").HasContactDetails(encoded) {
				t.Errorf("no phone number is found in %q", text)
			}
		}
	}
}

func TestBareNumbersArePhoneNumbersExceptAsIDs(t *testing.T) {
	bare := []byte(`"07700900007"`)
	sentence := []byte(`"Key from the warden on 07700900007"`)
	for want, columns := range map[bool][]string{
		true: {
			"remarks", "emergency_contact", "owner_mobile", "連絡先", "Mobiltelefon", "contact_info", "Phone (with area code)",
			"key_holder", "parcel_owner", "first_aid", "emergency_number",
		},
		false: {"id", "GEOID", "GEOID20", "stopId", "CD_MUN", "census_tract", "parcel_no", "barcode", "phone_id", "施設コード"},
	} {
		for _, column := range columns {
			if got := DetectorFor(column).HasContactDetails(bare); got != want {
				t.Errorf("a cell of %s: got %t", column, got)
			}
			if !DetectorFor(column).HasContactDetails(sentence) {
				t.Errorf("a sentence in %s has no phone number", column)
			}
		}
	}
}

func TestListsAndLongMobileNumbersAreContactDetails(t *testing.T) {
	for value, column := range map[string]string{`"07700900007/07700900008"`: "phone", `"015112345678"`: "remarks"} {
		if !DetectorFor(column).HasContactDetails([]byte(value)) {
			t.Errorf("%s in the column %s has no phone number", value, column)
		}
	}
}

func TestGeneratedIdsAreNoContactDetails(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	for range 100_000 {
		hex := fmt.Sprintf("%016X%016X", random.Uint64()>>random.IntN(16), random.Uint64())
		uuid := strings.Join([]string{hex[:8], hex[8:12], hex[12:16], hex[16:20], hex[20:]}, "-")
		for _, id := range []string{hex, uuid, "{" + uuid + "}", "urn:uuid:" + strings.ToLower(uuid)} {
			if DetectorFor("remarks").HasContactDetails([]byte(strconv.Quote(id))) {
				t.Fatalf("%s counts as a contact detail", id)
			}
		}
	}
}

func TestOnlyTextHasContactDetails(t *testing.T) {
	for encoded, want := range map[string]bool{
		``:                         false,
		`null`:                     false,
		`0.0301234567`:             false,
		`555.123e4567`:             false,
		`"geo\u0040example.org"`:   true,
		`["030 1234567"]`:          true,
		`{"to":"geo@example.org"}`: true,
	} {
		if got := DetectorFor("remarks").HasContactDetails([]byte(encoded)); got != want {
			t.Errorf("%s: %t, want %t", encoded, got, want)
		}
	}
}

func TestOtherNumbersAreNoPhoneNumbers(t *testing.T) {
	for _, value := range []any{
		"2024-01-02", "2024-01-02T03:04:05.0123456789+01:00", "01.02.2024 10:30", "01-02-2024 1030", "01/02/24 - 03/04/24",
		"01.02.24 - 03.04.24", "08:00-12:00 13:00-17:00", "0800-1200 1300-1700", "20240102030405",
		"52.0123456789", "52,0123456789", "+52.5200066 +13.4049540", "0.123456789", "POINT(555 123.4567)",
		"02139-4307", "01067 Dresden", "640-8585", "01310-100",
		"012-345-678", "012-003-0040", "123-45-6", "1234/56", "12-34-56-78", "110001-002-00345/0006",
		"01234567-0123-4567-8901-012345678901", "550e8400-e29b-41d4-a716-446655440000",
		"5551234567", "008400319", "000012345678", "BE0123456789", "ID-0123456789", "https://example.org/0123456789",
		"192.168.100.200", "1 234 567 890", "978-3-16-148410-0", "Hotel 1234567",
		"0607203019", "0131203007", "06./07.07.2030 Sa 12:00 - 19:00", "01.04. 02.05. 03.06.", "06-07-07-2030", "0900 1230 1500",
		"0123456789/12", "0123456789/2030/06", "files/0123456789/0123456780", "1234567/7654321", "060750101001", "012345678905",
		int64(41446681800), 301234567.0, json.Number("5551234567"),
	} {
		if summarize(value).Phones.Count != 0 {
			t.Errorf("%q is taken for a phone number", value)
		}
	}
}

func TestEmailAddressesAreFound(t *testing.T) {
	for text, want := range map[string]int64{
		"geo@example.org":                 1,
		"Ask a.b+c@mail.example.org.":     1,
		"@home <jörg@münchen.example>":    1,
		`{"to":["a@b.example","c@d.de"]}`: 1,
		"@example.org":                    0,
		"12@3.50":                         0,
		"root@localhost":                  0,
		"icon@2x.png":                     0,
		"https://example.org/@52.5,13.4z": 0,
		"Main St @ 5th Ave.":              0,
	} {
		if got := summarize(text).Emails.Count; got != want {
			t.Errorf("%q counts as %d values with an email address, want %d", text, got, want)
		}
	}
}

func TestValuesOfAllTypesAreCounted(t *testing.T) {
	got := summarize(nil, "", " \t", json.RawMessage("null"), json.RawMessage(`" "`),
		int64(7), 7.0, json.RawMessage("7"), false, " a ", json.RawMessage(`"\u0061"`),
		map[string]any{"to": "a@example.org"}, json.RawMessage(`"030 1234567"`))
	want := Summary{
		Rows: 13, Values: 8, Distinct: 5,
		Examples: []string{"030 1234567", "7", "a", "false", `{"to":"a@example.org"}`},
		Emails:   Matches{Count: 1, Examples: []string{`{"to":"a@example.org"}`}},
		Phones:   Matches{Count: 1, Examples: []string{"030 1234567"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestDistinctValuesAreExactUpToTheLimit(t *testing.T) {
	var c Column
	for i := range 3000 {
		add(&c, i%1000)
	}
	if s := c.Summary(); s.Distinct != 1000 || s.MoreDistinct {
		t.Errorf("1,000 values count as %d, more: %v", s.Distinct, s.MoreDistinct)
	}
	add(&c, 1000)
	if s := c.Summary(); s.Distinct != 1000 || !s.MoreDistinct {
		t.Errorf("1,001 values count as %d, more: %v", s.Distinct, s.MoreDistinct)
	}
}

func TestThreeValuesInAMillionRowsAreShown(t *testing.T) {
	values := map[int]string{11: "a", 500_000: "b", 999_999: "c"}
	var c Column
	for i := range 1_000_000 {
		c.AddText(values[i])
	}
	if s := c.Summary(); s.Values != 3 || !slices.Equal(s.Examples, []string{"a", "b", "c"}) {
		t.Errorf("got %+v", s)
	}
}

func TestExamplesComeFromTheWholeColumnInAnyOrder(t *testing.T) {
	var values []any
	for i := range 10_000 {
		values = append(values, i)
	}
	forward := summarize(values...)
	slices.Reverse(values)
	if backward := summarize(values...); !reflect.DeepEqual(forward, backward) {
		t.Errorf("the order matters: %+v and %+v", forward, backward)
	}
	thousands := map[int]bool{}
	for _, text := range forward.Examples {
		n, _ := strconv.Atoi(text)
		thousands[n/1000] = true
	}
	if len(forward.Examples) != maxExamples || len(thousands) < 3 {
		t.Errorf("the examples are %q", forward.Examples)
	}
}

func TestMemoryDoesNotGrowWithTheRows(t *testing.T) {
	var c Column
	for i := range 20_000 {
		c.AddText("a@example.org, 030 1234567, " + strconv.Itoa(i))
	}
	kept := len(c.distinct) + len(c.examples) + len(c.emails.examples) + len(c.phones.examples)
	if kept > maxDistinct+1+3*maxExamples {
		t.Errorf("%d values are kept", kept)
	}
}

func TestLongValuesAreCutAroundTheMatch(t *testing.T) {
	s := summarize(strings.Repeat("ü", 200) + " 030 1234567 " + strings.Repeat("é", 200))
	if want := strings.Repeat("ü", 80) + "…"; s.Examples[0] != want {
		t.Errorf("the example is %q, want %q", s.Examples[0], want)
	}
	want := "…" + strings.Repeat("ü", 9) + " 030 1234567 " + strings.Repeat("é", 58) + "…"
	if s.Phones.Examples[0] != want {
		t.Errorf("the match is shown as %q, want %q", s.Phones.Examples[0], want)
	}
}

func FuzzColumn(f *testing.F) {
	for _, seed := range []string{"", `"`, "(+", "a@b.cd", "\xff 030 1234567", strings.Repeat("0 @(", 100)} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s := summarize(text, json.RawMessage(text))
		for _, example := range slices.Concat(s.Examples, s.Emails.Examples, s.Phones.Examples) {
			if !utf8.ValidString(example) || utf8.RuneCountInString(example) > maxExampleRunes+2 {
				t.Errorf("%q has the example %q", text, example)
			}
		}
	})
}

func BenchmarkColumn(b *testing.B) {
	for name, value := range map[string]any{"number": 1234.5, "remark": "Checked on 2024-01-02, see sheet 12/345"} {
		b.Run(name, func(b *testing.B) {
			var c Column
			for b.Loop() {
				add(&c, value)
			}
		})
	}
}
