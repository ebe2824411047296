package registry

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// I40
func TestOnlyAnActivatedSourceReadsFilesOutsideTheSecretDirectories(t *testing.T) {
	r, _ := newTestRegistry(t, nil, nil)
	r.config.MayRead = func(path string) bool { return strings.HasPrefix(path, "/run/secrets/") }
	const served = "Host=db;Password=${file:/etc/db}"
	r.trustSources(testModel(model.DataSource{ID: "db", ConnectionString: served}))
	for template, isRefused := range map[string]bool{
		served: false,
		"Host=db;Password=${file:/run/secrets/db}":                  false,
		"Host=db;Password=${DB_PASSWORD}":                           false,
		"Host=other;Password=${file:/etc/db}":                       true,
		"Username=${file:/run/secrets/db};Password=${file:/etc/db}": true,
	} {
		if err := r.checkSecretFiles(template); errors.Is(err, ErrConnectionString) != isRefused {
			t.Errorf("%s: %v", template, err)
		}
	}
}
