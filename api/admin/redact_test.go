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

func TestValuesWithoutSecretsAreNotRedacted(t *testing.T) {
	for name, text := range map[string]string{
		"a.json": `{ "a": "Host=db; Password=${DB}", "token": "${file:/run/token}", "b": "https://example.org/a" }`,
		"a.yaml": "a:    postgres://u:${DB}@db:5432/gis?sslmode=require\n\nb: cities.geojson\n",
	} {
		if shown := string(redactFile(name, []byte(text))); shown != text {
			t.Errorf("%s", shown)
		}
	}
}

func TestSecretsInUnusualPlaces(t *testing.T) {
	for _, test := range [][2]string{
		{"a.json", "{\"a\": 1 // password=hunter2\n}"}, {"a.json", "{\"a\": 1, // password=hunter2\n}"}, {"a.json", "[1, // password=hunter2\n]"},
		{"a.yaml", "a: 1\n---\npassword: hunter2\n"}, {"a.yaml", "password: hunter2\n]"}, {"a.yaml", "secret:\n  inner: hunter2\n"},
		{"a.yaml", "a:\n  password: hunter2\n  other: 1\nb: 2\n"}, {"a.yaml", "# password: hunter2\na: 1\n"}, {"a.yaml", "a: &x [hunter3]\nb: &y hunter2\nc: *x\ntoken: *y\n"},
	} {
		if shown := string(redactFile(test[0], []byte(test[1]))); strings.Contains(shown, "hunter2") || len(shown) <= len(redacted)+1 {
			t.Errorf("%q is shown as %q", test[1], shown)
		}
	}
	for value, want := range map[string]string{`{"inner": "hunter2"}`: `{"inner": "***"}`, "": ""} {
		if got := publicValue("Password", value); got != want {
			t.Errorf("%q is shown as %q", value, got)
		}
	}
}
