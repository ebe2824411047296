package console

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// standalonePage allows only its own script and style, so the browser refuses any request.
const standalonePage = `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; base-uri 'none'; script-src '%s'; style-src '%s'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Honua review</title>
<style>%s</style>
</head>
<body>
<main id="main" class="page"></main>
<noscript><p class="page">This page needs JavaScript. If this is a preview, download the file and open it.</p></noscript>
<script type="application/json" id="review">%s</script>
<script type="application/json" id="land">%s</script>
<script type="module">%s</script>
</body>
</html>
`

// WriteStandalone writes the review page as one file that loads nothing. The JSON of review is what static/standalone.js
// describes. The page is ASCII, because Windows PowerShell re-encodes redirected output, and the browser would then refuse
// the script for its hash.
func WriteStandalone(w io.Writer, review any) error {
	data, dataErr := json.Marshal(review) // it escapes <, so no value can end the element
	style, styleErr := staticText("honua.css")
	land, landErr := staticText("land.json")
	script, scriptErr := link("standalone.js")
	if err := errors.Join(dataErr, styleErr, landErr, scriptErr); err != nil {
		return err
	}
	style = toASCII(style, escapeCSS)
	script = toASCII(script, escapeJSON)
	_, err := fmt.Fprintf(w, standalonePage, sourceHash(script), sourceHash(style), style,
		toASCII(string(data), escapeData), toASCII(land, escapeJSON), script)
	return err
}

// toASCII escapes all other characters.
func toASCII(text string, escape func(rune) string) string {
	var out strings.Builder
	for _, r := range text {
		if r < utf8.RuneSelf {
			out.WriteByte(byte(r))
		} else {
			out.WriteString(escape(r))
		}
	}
	return out.String()
}

func escapeCSS(r rune) string { return fmt.Sprintf(`\%x `, r) }

// escapeJSON also works for JavaScript.
func escapeJSON(r rune) (escaped string) {
	for _, unit := range utf16.AppendRune(nil, r) {
		escaped += fmt.Sprintf(`\u%04x`, unit)
	}
	return escaped
}

// escapeData replaces the characters with which a name could reverse the words that follow it on the page.
func escapeData(r rune) string {
	if (r >= '\u202a' && r <= '\u202e') || (r >= '\u2066' && r <= '\u2069') {
		r = utf8.RuneError
	}
	return escapeJSON(r)
}

// staticText returns a file with the line endings that a browser hashes, also if it was checked out on Windows.
func staticText(name string) (string, error) {
	text, err := static.ReadFile("static/" + name)
	return strings.ReplaceAll(string(text), "\r\n", "\n"), err
}

// sourceHash identifies an inline script or style in a content security policy.
func sourceHash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256-" + base64.StdEncoding.EncodeToString(sum[:])
}
