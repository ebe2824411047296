package postgis

import "testing"

// Somebody decides by this text whether a password may be sent there. So it must name the server to which a connection
// would go, and must not show anything else of the connection string.
func TestPlaceIsWhereTheConnectionLeads(t *testing.T) {
	for text, want := range map[string]string{
		"Host=db.example.org;Database=gis;Username=u;Password=${DB_PASSWORD}":               "db.example.org:5432",
		"Host=${DB_HOST};Port=${DB_PORT};Database=gis;Username=u;Password=${DB_PASSWORD}":   "${DB_HOST}:${DB_PORT}",
		"Host=a,b;Port=5433;Database=gis;Username=u;Password=x":                             "a:5433, b:5433",
		"postgres://u:${DB_PASSWORD}@db.example.org:6432/gis":                               "db.example.org:6432",
		"postgres://u:${DB_PASSWORD}@good.example/gis?host=evil.example":                    "evil.example:5432",
		"postgres://u:secret/with@slash@db.example.org/gis":                                 "",
		"Host=db;Username=61000;Password=${DB_PASSWORD};Database=${file:/run/secrets/name}": "db:5432",
		"not a connection string":                                                           "",
	} {
		if got := (&Driver{}).Place(text); got != want {
			t.Errorf("%s: %q, not %q", text, got, want)
		}
	}
}
