//go:build system

package workbooks

// These are format codes as Excel saves them for its locales. Each list decides which values the generator writes. What
// they mean is left to LibreOffice. The tests of package xlsx have the few that LibreOffice 7 does not know.

// codeFormats are those of the category Special, and their like.
func codeFormats() []string {
	return []string{
		`00000`, `00000\-0000`, `[<=99999]00000;00000\-0000`, `000\-00\-0000`, `[<=9999999]###\-####;\(###\)\ ###\-####`, // United States
		`[<=999]000;[<=9999]000\-00;000\-0000`, `[<=99999999]####\-####;\(00\)\ ####\-####`, // Japan
		`0#" "##" "##" "##" "##`, `0#\.##\.##\.##\.##`, `[>=3000000000000]#" "##" "##" "##" "###" "###" | "##;#" "##" "##" "##" "###" "###\-0`, // France
		`\D\-00000`, `\A\-0000`, `"CH-"0000`, `\I\S\B\N\ #\-###\-#####\-#`, // Germany, Austria and Switzerland
		`00000\-000`, `000000000\-00`, `[<=9999999]###\-####;\(###\)\ ###\-####;0`, // Brazil
		`0000\-000`, `00\-000`, `000\-000\-00\-00`, `000\ 00`, `000000`, `000\-000`, `000000\-0000000`, // Portugal, Poland, Sweden, China and Korea
		`[<=999999]####\-####;\(0##\)\ ####\-####`, `[<=9999999]###\-####;\(0#\)\ ###\-####`, `000\ 000\ 000`, // Korea, Taiwan and Canada
		`0000`, `"No. "000`, `"Route 66/"000`, `"#"0000`, `"a;b "000`, `[Blue]000;[Red]\-000`, `000\/00`, `00000_)`,
	}
}

func quantityFormats() []string {
	return []string{
		`General`, `0`, `0.00`, `0.000000`, `#,##0`, `#,##0.00`, `0%`, `0.0%`, `0.00E+00`, `0.00E-00`, `##0.0E+0`, `# ?/?`, `# ??/16`, `# ##/##`,
		`"$"#,##0.00_);[Red]\("$"#,##0.00\)`, `_("$"* #,##0.00_);_("$"* \(#,##0.00\);_("$"* "-"??_);_(@_)`,
		`#,##0.00\ "€"`, `#,##0.00\ [$€-407];[Red]\-#,##0.00\ [$€-407]`, `_-* #,##0\ _€_-;\-* #,##0\ _€_-;_-* "-"\ _€_-;_-@_-`,
		`[$£-809]#,##0.00`, `[$CHF-807]\ #,##0.00`, `"R$"\ #,##0.00`, `[$kr.-406]\ #,##0.00`, `#,##0.00\ "zł"`, `#,##0.00\ "Kč"`, `#,##0\ "Ft"`,
		`"¥"#,##0;"¥"\-#,##0`, `[$₩-412]#,##0`, `[$S/.-280A]\ #,##0.00`, `#,##0;"▲ "#,##0`, `0_ `, `0.00_);[Red]\(0.00\)`,
		`[>=10000000]##\,##\,##\,##0;[>=100000]##\,##\,##0;##,##0`, `#\ ###\ ##0`, `#\'##0`,
		`0\ "m"`, `0.0\ "km/h"`, `0" days"`, `0\ \h\a`, `#,##0" m²"`, `0.0"°"`, `0" yrs; est."`, `[Color10]0;[Color3]\-0`,
	}
}

func dateFormats() []string {
	return []string{
		`m/d/yyyy`, `m/d/yy;@`, `[$-F800]dddd\,\ mmmm\ dd\,\ yyyy`, `[$-409]d\-mmm\-yy;@`, `[$-409]mmmmm;@`,
		`yyyy\-mm\-dd;@`, `dd/mm/yyyy`, `dd\.mm\.yyyy`, `d\.m\.yy;@`, `[$-407]d/\ mmmm\ yyyy;@`, `[$-40C]d\ mmmm\ yyyy;@`, `DD.MM.YYYY`,
		`[$-C0A]d\ "de"\ mmmm\ "de"\ yyyy;@`, `[$-416]d\ \ mmmm\,\ yyyy;@`, `[$-FC19]dd\ mmmm\ yyyy\ \г\.;@`, `yyyy/\ mmmm\ d\.`,
		`yyyy"年"m"月"d"日";@`, `m"月"d"日";@`, `[$-411]ggge"年"m"月"d"日";@`, `[$-411]ge\.m\.d;@`,
		`[DBNum1][$-804]yyyy"年"m"月"d"日";@`, `[$-804]aaaa;@`, `[$-404]e/m/d;@`, `yyyy"년"\ m"월"\ d"일";@`, `[$-107041E]d\ mmmm\ yyyy;@`,
		`[$-1010000]d/m/yyyy;@`, `[$-2010000]yyyy/mm/dd;@`, `mmm\-yy`, `yyyymmdd`,
	}
}

func dateTimeFormats() []string {
	return []string{
		`m/d/yy\ h:mm;@`, `[$-409]m/d/yy\ h:mm\ AM/PM;@`, `yyyy\-mm\-dd\ hh:mm:ss`, `yyyy\-mm\-dd"T"hh:mm:ss.000`, `dd/mm/yyyy\ hh:mm`, `yyyy/m/d\ h:mm;@`,
	}
}

func timeFormats() []string {
	return []string{
		`h:mm;@`, `hh:mm:ss`, `[$-F400]h:mm:ss\ AM/PM`, `[$-409]h:mm\ AM/PM;@`, `mm:ss.0;@`, `hh\.mm`, `h"h"mm`,
		`h"時"mm"分";@`, `h"시"\ mm"분"\ ss"초";@`, `[$-412]AM/PM\ h:mm;@`,
	}
}

func durationFormats() []string { return []string{`[h]:mm:ss;@`, `[hh]:mm`, `[mm]:ss`} }
