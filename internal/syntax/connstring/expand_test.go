package connstring

import (
	"maps"
	"testing"
)

func settingsOf(t *testing.T, template string, values map[string]string) map[string]string {
	t.Helper()
	text, err := Expand(template, func(name string) (string, error) { return values[name], nil })
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := Parse(text)
	if err != nil {
		t.Errorf("%s with %q: %v", template, values, err)
	}
	return parsed.Settings
}

func TestWholeValueIsNeverParsed(t *testing.T) {
	passwords := []string{`Kq7;vT2(xW9]bN4`, `a;host=elsewhere;b`, `a host=elsewhere`, `'a'`, `"a"`, `a''\`, `=a`, `%41+@/#?&:`, `${A}`, "ä€"}
	for c := byte(' '); c <= '~'; c++ {
		passwords = append(passwords, string(c), "a"+string(c)+"b")
	}
	for _, template := range []string{
		"Host=db;Username=${U};Password=${P};Database=gis",
		"${BASE};Username=u; Password = ${P}",
		`Host=db;Username=u;Password="${P}";Database=gis`,
		"Password='${P}';Host=db;Username=u;Database=gis",
		"user=${U} password=${P} host=db dbname=gis",
		"password='${P}' user=u host=db dbname=gis",
		"postgres://${U}:${P}@db/gis",
		"postgres://u@db/gis?password=${P}",
	} {
		for _, password := range passwords {
			got := settingsOf(t, template, map[string]string{"U": "u", "P": password, "BASE": "Host=db;Database=gis"})
			if want := map[string]string{"host": "db", "user": "u", "password": password, "database": "gis"}; !maps.Equal(got, want) {
				t.Errorf("%s with %q: got %q", template, password, got)
			}
		}
	}
}

func TestOtherPlaceholdersArePasted(t *testing.T) {
	want := map[string]string{"host": "db", "port": "5433", "user": "u", "password": "p@"}
	for template, value := range map[string]string{
		"${A}":                                  "Host=db:5433;Username=u;Password=p@",
		" ${A}":                                 "postgres://u:p%40@db:5433",
		"Host=db;Port=5433;${A}":                "Username=u;Password=p@",
		"Host=${A}:5433;Username=u;Password=p@": "db",
		"Host=${A};Username=u;Password=p@":      "db:5433",
		"host=db port=5433 user=u password=p${A}": "@",
		"postgres://u:p%40@${A}":                  "db:5433",
		"postgres://u:p%40@db:${A}":               "5433",
		"postgres://${A}@db:5433":                 "u:p%40",
	} {
		if got := settingsOf(t, template, map[string]string{"A": value}); !maps.Equal(got, want) {
			t.Errorf("%s: got %q", template, got)
		}
	}
}
