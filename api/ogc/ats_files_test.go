//go:build !quickrace && !quicktest

package ogc

import (
	"testing"
)

// The suite passes with each kind of data source. PostGIS is covered by the system tests.
func TestAbstractTestSuite(t *testing.T) {
	t.Run("GeoJSON", func(t *testing.T) { runAbstractTests(t, geoJSONWorld) })
	t.Run("GeoPackage", func(t *testing.T) { runAbstractTests(t, geoPackageWorld) })
}
