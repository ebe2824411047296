package scaffold

import (
	"bytes"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/gitsync"
)

// demoChecks are the checks of the demo's layer. Files has none, because scripts replace its data with their own.
const demoChecks = `          "checks": [
            { "every": "name IS NOT NULL AND population > 0", "message": "Every city has a name and a population" },
            { "unique": ["name", "country"] }
          ],
`

// DemoFiles returns the first commit of a demo. Its layer has checks, and its data have mistakes that CommitDemoChange corrects.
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
		case CitiesFile:
			files[i].Content = citiesWithMistakes()
		}
	}
	return files, nil
}

// citiesWithMistakes returns the sample data with two cities missing, one misplaced, and two wrong values.
func citiesWithMistakes() []byte {
	lines := slices.DeleteFunc(strings.SplitAfter(string(cities), "\n"), func(line string) bool {
		return strings.Contains(line, `"Nairobi"`) || strings.Contains(line, `"Stockholm"`)
	})
	mistakes := strings.NewReplacer("[-3.7038,", "[3.7038,", `"Kyiv"`, `"Kiev"`, "16047000", "1604700")
	return []byte(mistakes.Replace(strings.Join(lines, "")))
}

// CommitDemoChange corrects the data of a repository that was made from DemoFiles, and returns the commit. It fails with
// gitsync.ErrConfig if the repository has changed since its first commit.
func CommitDemoChange(dir string, by Author, first string) (commit string, err error) {
	return gitsync.AddCommit(dir, first, gitsync.FirstCommit{
		Branch: Branch, Files: map[string][]byte{CitiesPath: Cities()}, Message: "Add two cities, and correct three",
		Author: by.Name, Email: by.Email, When: time.Now(),
	})
}
