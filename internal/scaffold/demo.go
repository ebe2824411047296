package scaffold

import (
	"bytes"
	"path"
	"regexp"
	"unicode/utf8"
)

// demoChecks are the checks of the demo's layer. Files has none, because scripts replace its data with their own.
const demoChecks = `          "checks": [
            { "every": "name IS NOT NULL AND population > 0", "message": "Every city has a name and a population" },
            { "unique": ["name", "country"] }
          ],
`

const demoPreviewSettings = `{
  "Ogc": { "Access": "private" }
}
`

// DemoFiles returns the first commit of a demo. Its layer has checks. Nothing is cached, so that a decision shows at once.
// Only production is public, because another environment may deploy the broken export.
func DemoFiles() ([]File, error) {
	files, err := Files()
	if err != nil {
		return nil, err
	}
	const properties = `          "properties": [`
	for i, file := range files {
		switch path.Base(file.Path) {
		case "metadata.json":
			files[i].Content = bytes.Replace(file.Content, []byte(properties), []byte(demoChecks+properties), 1)
		case "appsettings.json":
			files[i].Content = []byte("{}\n")
			if file.Path != settingsPath("production") {
				files[i].Content = []byte(demoPreviewSettings)
			}
		}
	}
	return files, nil
}

// BrokenExport returns the sample data with two common accidents: cities that a geocoder did not find are at 0,0, and
// UTF-8 was read as Latin-1.
func BrokenExport() []byte {
	notFound := regexp.MustCompile(`("(?:Toronto|Lima|Stockholm|Mumbai|Johannesburg)".*"coordinates": )\[.*?\]`)
	var garbled []byte
	for _, b := range notFound.ReplaceAll(cities, []byte("${1}[0, 0]")) {
		garbled = utf8.AppendRune(garbled, rune(b))
	}
	return garbled
}
