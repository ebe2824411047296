package admin

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestPasswordsInEveryForm(t *testing.T) {
	for _, connection := range []string{
		`Host=db;Password="XX;XX"`, `Host=db;Password='XX''XX';Port=1`, "Host=db;PSW=XX", "Host=db;Pwd = XX XX", "Host=db;Password=XX'XX", "Host=db;Password=XX&XX",
		`Host=db;Password=XX\XX`, "Host=db;SSL Password=XX", "Host=db;Password=XX;XX", "Host=db;Password=XX;XX=XX", "Host=db;Password=${A}XX", `Password="XX`,
		"host=db password=XX", "postgres://u@server:XX@db/gis", "postgres://u:XX@XX@db/gis", "postgresql://u:XX/XX#XX@db", "postgres://u:XX?XX@db",
		"postgres://db/gis?sslmode=require&password=XX&XX", "postgres://db?%70assword=XX", "https://u:XX@example.org",
	} {
		quoted, _ := json.Marshal(connection)
		for name, text := range map[string]string{
			"a.json": "\ufeff{\"connectionString\":\n" + string(quoted) + ",} // kept", "flow.yaml": "kept: [{connectionString: " + string(quoted) + "}]",
			"folded.yml": "kept: >-\n  " + strings.ReplaceAll(connection, " ", "\n  ") + "\n",
		} {
			if shown := string(redactFile(name, []byte(text))); strings.Contains(shown, "XX") || !strings.Contains(shown, "kept") {
				t.Errorf("%s in %s: %s", connection, name, shown)
			}
		}
		if shown := publicValue("connectionString", connection); strings.Contains(shown, "XX") {
			t.Errorf("%s as a value: %s", connection, shown)
		}
	}
	for name, text := range map[string]string{
		"comment.json": "{} // Password='XX XX'", "nested.json": `{"Secrets":{"a":["XX"]}}`, "broken.json": `{"a":"PSW=XX`,
		"comment.yaml": "a: b # postgres://u:XX@db", "alias.yaml": "a: &p XX\npassword: *p", "notes.md": "DB_PASSWORD=XX XX",
	} {
		if shown := string(redactFile(name, []byte(text))); strings.Contains(shown, "XX") {
			t.Errorf("%s: %s", name, shown)
		}
	}
}

func TestWhatIsNoSecretStays(t *testing.T) {
	for name, text := range map[string]string{
		"a.json": `{ "a": "Host=db; Password=${DB}", "token": "${file:/run/token}", "b": "https://example.org/a" }`,
		"a.yaml": "a:    postgres://u:${DB}@db:5432/gis?sslmode=require\n\nb: cities.geojson\n",
	} {
		if shown := string(redactFile(name, []byte(text))); shown != text {
			t.Errorf("%s", shown)
		}
	}
}
