// Package columnname tells what the name of a column suggests about its values. It matches whole words, so "candidate"
// names no date. A name is only half of the evidence for a guess: the values have to agree.
package columnname

import (
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/lazyregexp"
)

var (
	wordBoundary = lazyregexp.New(`(\p{Ll})(\p{Lu})|(\p{Lu})(\p{Lu}\p{Ll}{2})`)
	separators   = lazyregexp.New(`[^\pL\pM\pN]+`)
)

// Words splits a name such as stopId or STOP_ID, and returns "stop id".
func Words(name string) string {
	spaced := wordBoundary().ReplaceAllString(name, "$1$3 $2$4")
	return strings.ToLower(strings.TrimSpace(separators().ReplaceAllString(spaced, " ")))
}

// anyWord returns a pattern for one of some words, which may be numbered as in phone2. \b would know only ASCII.
func anyWord(words string) string { return `(^| )(` + words + `)\d*( |$)` }

const numberWords = `number|numbers|no|nos|nr|nro|num|nummer|n[uú]m[eé]ro`

// These match the result of Words. Chinese, Japanese, Korean and Thai words need no space around them.
var (
	timeName = lazyregexp.New(anyWord(
		`(last)?(date|start|end|install|edit|created?|creation|update|mod|event|insp|obs|gps|unix)?(date|time)|timestamp|epoch|`+
			`(last)?(created|updated?|edited|modified)|installed|at$|\pL*datum|zeit(punkt|stempel)?|tijd(stip)?|dato|`+
			`fecha|hora|^data( d[aeio]|$)|data \pL+(ção|cao|zione|mento|nia)|heure|horodatage|czas|tarihi?|tanggal|дата|время|تاريخ`) + `|日期|时间|時間|日付|日時|年月日|날짜|일시|일자`)
	phoneName = lazyregexp.New(anyWord(
		`(tele|cell|mobile|home|work|contact)?phones?(`+numberWords+`)?|(t[eé]l|fax|mobile?|handy)(no|nr|nummer)|t[eé]l|telf|tlf|tfno|`+
			`téléphone|tel[eé]fon[oeiu]?s?|telefoon|(telefon|telefoon|ruf)(nr|nummer)|(tele)?fax|fon[eo]|celular|cellulare|whats ?app|`+
			`puhelin(numero)?|telepon|điện thoại|телефона?|τηλέφωνο|(ال)?هاتف|टेलीफोन|फोन`) + `|電話|电话|手机|手機|전화|연락처|โทรศัพท์`)
	// contactName has words that mean a phone number only if the name says nothing else, unlike mobile_homes.
	contactName = lazyregexp.New(`^((` + numberWords + `) (de |di )?)?(` + contactWords + `) ?\d*$|` +
		anyWord(`(cell|`+contactWords+`) ?(`+numberWords+`)`))
	// otherSubject has words that make a column an id or an amount, as in created_by and phone_count.
	otherSubject = lazyregexp.New(anyWord(`id|uid|key|code|c[oó]digo|imei|serial|by$|user$|users|subscribers|population|` +
		`count|total|sum|amount|cost|price|budget|revenue|size|bytes|volume|duration|elapsed|spent|` +
		`anzahl|betrag|kosten|dauer|importe|costo|valor|montant|dur[eé]e`))
	numberName = lazyregexp.New(anyWord(numberWords))
	// idName looks only at the ends of a name, because key_holder and parcel_owner are people.
	idName = lazyregexp.New(`^(id|cd|cod|code|codice|c[oó]digo|cve|kode?|geoid) |(コード|代码|代碼|编码|编号|編號|코드)$|(^| )(` +
		`(\pL*[^a ])?ids?|ident\pL*|\pL*(codes?|kode?|key|schl(ü|ue)ssel|fips)|cd|cod|codice|c[oó]digo|код|ref|reference|serial|` +
		`\pL*tract|block|parcel|apn|pin|uprn|permit|licen[cs]e|account|isbn|vat|huc) ?(` + numberWords + `)? ?\d*$`)
)

const contactWords = `contacto?|contatt?o|kontakt|mobile?|m[oó]vil|mobiel|handy|portable`

// SuggestsTime reports whether a column is named like a date or a time.
func SuggestsTime(name string) bool {
	words := Words(name)
	return timeName().MatchString(words) && !otherSubject().MatchString(words) && !numberName().MatchString(words)
}

// SuggestsPhone reports whether a column is named like a phone number.
func SuggestsPhone(name string) bool {
	words := Words(name)
	isNamed := phoneName().MatchString(words) || contactName().MatchString(words)
	return isNamed && !otherSubject().MatchString(words) && !strings.HasSuffix(words, " at") // as in phone_verified_at
}

// SuggestsID reports whether a column is named like an id or a code. "Phone (with area code)" is not.
func SuggestsID(name string) bool {
	words := Words(name)
	hasDiallingCode := strings.Contains(words, " with ") || (phoneName().MatchString(words) && strings.HasSuffix(words, "code"))
	return idName().MatchString(words) && !hasDiallingCode
}
