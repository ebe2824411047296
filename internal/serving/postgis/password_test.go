package postgis

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// Passwords are written into each form, quoted as it demands or not at all, and with a wrong separator before them. Plans show
// Redact and Place.
func TestPasswordReachesNoErrorPlanOrLog(t *testing.T) {
	const canary = "xq7z"
	db := startServer(t, nil)
	db.change(func() { db.refuses = "28P01" })
	var log strings.Builder
	driver, err := New(Config{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(seed.Get(t), 0))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	opened := 0
	for range 3000 {
		password := pick("", "12") + pick("", canary)
		for range 1 + random.IntN(3) {
			password += pick(" ", ";", "=", "'", `"`, `\`, "@", "/", "?", "&", ":", "#", "%", ",", "ü") + canary
		}
		npgsql := pick(password, `"`+strings.ReplaceAll(password, `"`, `""`)+`"`)
		psql := pick(password, "'"+strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(password)+"'")
		encoded := pick(password, strings.ReplaceAll(url.QueryEscape(password), "+", "%20"))
		text := strings.NewReplacer("PORT", fmt.Sprint(db.port), "NPGSQL", npgsql, "PSQL", psql, "URL", encoded).Replace(pick(
			"Host=127.0.0.1;Port=PORT;Database=gis;Password=NPGSQL", "Pwd=NPGSQL;Host=127.0.0.1;Port=PORT",
			"Host=127.0.0.1;Port=PORT;Database=gis Password=NPGSQL", "Port=PORT;Host=127.0.0.1,Password=NPGSQL",
			"host=127.0.0.1 port=PORT dbname=gis password=PSQL", "password=PSQL host=127.0.0.1 port=PORT",
			"Host=127.0.0.1 Port=PORT Password=PSQL", "PG:host=127.0.0.1 port=PORT password=PSQL", "host=127.0.0.1 port=PORT dbname= password=PSQL",
			"postgres://u:URL@127.0.0.1:PORT/gis", "postgresql://127.0.0.1:PORT/gis?password=URL", "postgres://127.0.0.1:PORT/gis;Password=URL",
			"jdbc:postgresql://127.0.0.1:PORT/gis?password=URL", "Host=postgres://u:URL@127.0.0.1:PORT",
		))
		config, err := parseConnection(text)
		shown := fmt.Sprint(err, Redact(text), driver.Place(text))
		if err == nil {
			shown += serverAddress(config.Config, text)
		}
		// A misread string names other hosts, which this test must not contact.
		if c, _ := connstring.Parse(text); err == nil && c.Settings["host"] == "127.0.0.1" && c.Settings["port"] == fmt.Sprint(db.port) && opened < 300 {
			_, err := driver.Open(t.Context(), registry.Spec{ConnectionString: text, Template: text})
			shown += fmt.Sprint(err)
			opened++
		}
		if strings.Contains(shown+log.String(), canary) {
			t.Errorf("%s shows %s", text, shown)
		}
	}
	if opened < 300 {
		t.Errorf("only %d strings reached the server", opened)
	}
}
