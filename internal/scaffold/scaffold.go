// Package scaffold has the files of a first configuration repository: an example layer, and its sample data.
package scaffold

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// CitiesFile is the name of the sample data in a data directory.
const CitiesFile = "cities.geojson"

// CitiesPath is the path of the sample data in a new repository.
const CitiesPath = "environments/common/data/" + CitiesFile

// SharedSettingsPath is the path of the settings that apply to all environments.
const SharedSettingsPath = "environments/common/shared-config.json"

// environmentMark stands for the environment's name in a template.
const environmentMark = "{{environment}}"

//go:embed template/*
var templates embed.FS

//go:embed cities.geojson
var cities []byte

// File is one file of the repository: its slash-separated path and its content.
type File struct {
	Path    string
	Content []byte
}

// Environments returns the environments of a new repository.
func Environments() []string { return []string{"development", "staging", "production"} }

// Cities returns the sample data: the world's large cities as GeoJSON.
func Cities() []byte { return append([]byte(nil), cities...) }

// Files returns all files of a new repository.
func Files() ([]File, error) {
	files := []File{}
	add := func(path, template, environment string) error {
		content, err := templates.ReadFile("template/" + template)
		if err != nil {
			return fmt.Errorf("template %s: %w", template, err)
		}
		text := strings.ReplaceAll(string(content), environmentMark, environment)
		files = append(files, File{Path: path, Content: []byte(text)})
		return nil
	}
	err := errors.Join(
		add("README.md", "README.md", ""),
		add(".gitignore", "gitignore", ""),
		add(".gitops/deployment-policy.yaml", "deployment-policy.yaml", ""),
		add(SharedSettingsPath, "shared-config.json", ""),
	)
	files = append(files, File{Path: CitiesPath, Content: Cities()})
	for _, environment := range Environments() {
		folder := "environments/" + environment + "/"
		settings := "appsettings.json"
		if environment == "development" {
			settings = "appsettings.development.json"
		}
		err = errors.Join(err,
			add(folder+"metadata.json", "metadata.json", environment),
			add(folder+"datasources.json", "datasources.json", environment),
			add(folder+"appsettings.json", settings, environment),
		)
	}
	return files, err
}

func settingsPath(environment string) string {
	return "environments/" + environment + "/appsettings.json"
}

// WriteCities writes the sample data into dir, unless the file exists.
func WriteCities(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("make the data directory: %w", err)
	}
	file, err := os.OpenFile(filepath.Join(dir, CitiesFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("write the sample data: %w", err)
	}
	_, err = file.Write(cities)
	return errors.Join(err, file.Close())
}

// ConnectionVariable is the environment variable with the connection string. The files from PostGISFiles refer to it.
const ConnectionVariable = "DB_CONNECTION_STRING"

// PostGISFiles returns all files of a new repository whose example layer reads the table public.cities of a database.
func PostGISFiles() ([]File, error) { return databaseFiles("") }

// CapturedPostGISFiles is like PostGISFiles, but the table is captured.
func CapturedPostGISFiles() ([]File, error) {
	return databaseFiles(",\n      " + `"capture": { "every": "1m" }`)
}

// databaseFiles adds the JSON text in more to the data source, after its connection string.
func databaseFiles(more string) ([]File, error) {
	files, err := Files()
	if err != nil {
		return nil, err
	}
	sources := strings.NewReplacer(
		`"files"`, `"main-db"`, `"GeoJSON"`, `"PostgreSQL"`, `"path": "data/`+CitiesFile+`"`, `"connectionString": "${`+ConnectionVariable+`}"`+more,
		"A file of this repository, in environments/common/data", "PostgreSQL with PostGIS",
	)
	layers := strings.NewReplacer(`"files"`, `"main-db"`, `"table": "cities"`, `"table": "public.cities"`,
		`"geometryColumn": "geometry"`, `"geometryColumn": "geom"`)
	files = slices.DeleteFunc(files, func(f File) bool { return f.Path == CitiesPath })
	for i := range files {
		switch path.Base(files[i].Path) {
		case "datasources.json":
			files[i].Content = []byte(sources.Replace(string(files[i].Content)))
		case "metadata.json":
			files[i].Content = []byte(layers.Replace(string(files[i].Content)))
		}
	}
	return files, nil
}
