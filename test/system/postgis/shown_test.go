//go:build system

package postgis

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/filters"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// odd has types that the database and this program easily compare in different ways.
const odd = `
CREATE EXTENSION citext;
CREATE COLLATION blind (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TYPE grade AS ENUM ('secret', 'active', 'Active');
CREATE DOMAIN label AS varchar(20);
CREATE TABLE odd (
  id integer PRIMARY KEY, geom geometry(Point, 4326), status char(10), word text COLLATE blind, city citext, grade grade, label label, short "char",
  nr numeric(20,0), area numeric(18,2), free numeric, half real, share double precision, big bigint,
  day date, seen timestamptz, noted timestamp, opens time, code uuid, open boolean, lasts interval, place inet, mask bit(3), price money);
INSERT INTO odd VALUES
 (1, 'SRID=4326;POINT(1 1)', 'active', 'Straße', 'Bern', 'active', 'a ', 'a', 12345678901234567890, 1234567890123456.78, 0.1, 0.1, 0.1, 9223372036854775807,
  '2020-01-01', '2020-01-01T12:00:00Z', '2020-01-01 12:00', '08:30', '11111111-2222-3333-4444-55555555555A', true, '1 day', '10.0.0.1', '101', 1.5),
 (2, 'SRID=4326;POINT(2 1)', 'secret', 'strasse', 'BERN', 'secret', 'a', 'b', 12345678901234567891, 1234567890123456.79, 1234567890123456789.123, 1e-7, 'NaN', -9223372036854775808,
  'infinity', '-infinity', '2020-01-01 12:00:00.000001', '08:30:00.5', '11111111-2222-3333-4444-55555555555b', false, '24 hours', '10.0.0.0/8', '001', -1),
 (3, 'SRID=4326;POINT(3 1)', 'secret ', 'STRASSE', 'bern ', 'Active', '', ' ', -9223372036854775808, -0.01, 'NaN', 'Infinity', 0.30000000000000004, 9007199254740993,
  '0044-03-15 BC', '1500-02-28T00:00:00Z', 'infinity', '24:00', NULL, NULL, '-1 month', '::1', '000', 0),
 (4, NULL, 'Secret', '', '', NULL, NULL, NULL, 0, 0, -9223372036854775808, 16777217, -0.0, 0, '0001-01-01', '9999-12-31T23:59:59.999999Z', NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
 (5, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL);
CREATE TABLE named (name char(8) PRIMARY KEY, geom geometry(Point, 4326), status text);
INSERT INTO named VALUES ('a', 'SRID=4326;POINT(1 1)', 'secret'), ('A', NULL, 'active');
CREATE TABLE blind (name text COLLATE blind, geom geometry(Point, 4326), status text);
INSERT INTO blind VALUES ('a', 'SRID=4326;POINT(1 1)', 'secret'), ('A', NULL, 'active');`

// A layer's own filter hides the same rows on pages and at their own addresses, whatever the types of the columns are.
func TestFiltersHideTheSameEverywhere(t *testing.T) {
	source := newDatabase(t, postgres.ForTest(t), "odd", odd).open()
	for table, least := range map[string]int{"odd": 500, "named": 20, "blind": 20} {
		layer := &model.Layer{ID: table, Table: table, GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
		if table != "odd" {
			layer.IDColumn = "name"
		}
		if count := filters.CheckShown(t, table, source, layer); count < least {
			t.Errorf("%s: only %d filters were tried", table, count)
		}
	}
	// Values without padding, as they are compared.
	layer := &model.Layer{ID: "odd", Table: "odd", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326, Properties: []model.Property{{Name: "status", Type: "string"}}}
	want := `{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[2,1]},"properties":{"status":"secret"}}`
	if feature, err := source.Get(t.Context(), layer, "2", geo.CRS{}); err != nil || string(feature) != want {
		t.Errorf("%s, %v", feature, err)
	}
}
