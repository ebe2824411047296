package xlsx

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestValuesThatAFormatHidesAreNotRead(t *testing.T) {
	for format, want := range map[string]string{
		`;;;`:                            `null null null null null`,
		`;;`:                             `null null null "a" "true"`,
		`;;;@`:                           `null null null "a" "true"`,
		`**;**;**;**`:                    `null null null null null`,
		`[Red]"";;;`:                     `null null null null null`,
		`0;0;0;`:                         `5 -5 0 null null`,
		`0;;0;`:                          `5 null 0 null null`,
		`[>1]"";0;0;`:                    `null -5 0 null null`,
		`[>1]0;[<-1]0;;`:                 `5 -5 null null null`,
		`"a;0";"a;0";\x;"secret"`:        `"a;0" "a;0" "x" "secret" "secret"`,
		`0;-0;;`:                         `5 -5 0 null null`,
		`[=0]"-";0;0;`:                   `5 -5 0 null null`,
		`[Red][<=1];[Blue][>1];General;`: `5 -5 0 null null`,
	} {
		const text = workbook.Raw(`s="1" t="inlineStr"><is><t>a</t></is>`)
		const boolean = workbook.Raw(`s="1" t="b"><v>1</v>`)
		book := withValues(formatted(5, format), formatted(-5, format), formatted(0, format), text, boolean).Bytes()
		got := read(t, book, reader.Options{})
		if valuesOf(got) != want {
			t.Errorf("%s: got %s, %v; want %s", format, valuesOf(got), got.Err, want)
		}
		got.Says("number formats hide")
		for _, o := range []reader.Options{{Dialect: dialects.Workbooks}, {ForReview: true}} {
			if got := read(t, book, o); valuesOf(got) != `"5" "-5" "0" "a" "true"` {
				t.Errorf("%s with %+v: got %s, %v", format, o, valuesOf(got), got.Err)
			}
		}
	}
}

func TestConditionalFormatThatCanHideValuesIsRefused(t *testing.T) {
	const styles = `<dxfs><dxf><numFmt numFmtId="200" formatCode="0.0"/></dxf><dxf><numFmt numFmtId="201" formatCode=";;;"/></dxf></dxfs>`
	for rules, hides := range map[string]bool{
		`<conditionalFormatting sqref="C2"><cfRule dxfId="0"/></conditionalFormatting>`:                                  false,
		`<conditionalFormatting sqref="C2"><cfRule dxfId="1"/></conditionalFormatting>`:                                  true,
		`<extLst><ext><x14:cfRule><x14:dxf><numFmt formatCode="0.0"/></x14:dxf></x14:cfRule><row>1</row></ext></extLst>`: false,
		`<extLst><ext><x14:cfRule><x14:dxf><numFmt formatCode="&quot;&quot;"/></x14:dxf></x14:cfRule></ext></extLst>`:    true,
	} {
		parts := withValues(5).Parts()
		parts["xl/styles.xml"] = strings.Replace(parts["xl/styles.xml"], "</styleSheet>", styles+"</styleSheet>", 1)
		parts["xl/worksheets/sheet1.xml"] = strings.Replace(parts["xl/worksheets/sheet1.xml"], "</worksheet>", rules+"</worksheet>", 1)
		book := workbook.Pack(parts)
		if got := read(t, book, reader.Options{}); hides {
			got.Says("error: has a conditional format that can hide values")
		} else if valuesOf(got) != "5" {
			t.Errorf("%s: got %s, %v", rules, valuesOf(got), got.Err)
		}
		if got := read(t, book, reader.Options{ForReview: true}); valuesOf(got) != "5" {
			t.Errorf("%s in a review: got %s, %v", rules, valuesOf(got), got.Err)
		}
	}
}
