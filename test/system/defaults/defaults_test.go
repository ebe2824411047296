//go:build system

package defaults

import (
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// secret is the value that no stranger may get, unless somebody has approved it.
const secret = "s3cr3t"

func TestI40NewClusterPublishesOnlyWhatWasDecided(t *testing.T) {
	t.Parallel()
	s := newSite(t, harness.Binary(t))
	r := newStranger(s)
	publishTable(s, r)
	rejectCommit(s, r)
	addColumn(s, r)
	excludeKey(s, r)
	rollBackAndRestore(s, r)
}

func TestI40UpgradedClusterPublishesOnlyWhatWasDecided(t *testing.T) {
	t.Parallel()
	s := newSite(t, released.Binary(t, released.Newest))
	r := newStranger(s)
	publishTable(s, r)
	s.deploy("staging")

	s.stop()
	s.use(harness.Binary(t))
	s.start()
	s.run("honua cluster finish-upgrade")
	r.sees("wells", "Spring")
	rejectCommit(s, r)
	addColumn(s, r)
}

// publishTable publishes a live table as the guide to layers does, without a list of properties.
func publishTable(s *site, r *stranger) {
	s.sql(`CREATE EXTENSION IF NOT EXISTS postgis;
		CREATE ROLE gis LOGIN PASSWORD 'gis';
		ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO gis;
		CREATE TABLE wells (id serial PRIMARY KEY, name text, geom geometry(Point, 4326));
		INSERT INTO wells VALUES (1, 'Spring', 'POINT(8 50)')`)
	s.write("environments/common/layers/wells.yaml", fmt.Sprintf(`datasources:
  - { id: gis, type: PostgreSQL, connectionString: %q }
services:
  - id: town
    title: Town
    layers:
      - { id: wells, title: Wells, datasource: gis, table: public.wells, geometryColumn: geom, geometryType: Point, srid: 4326 }
`, s.database.Net("gis", "gis", "postgres")))
	s.publish()
	r.sees("wells", "Spring")
}

// rejectCommit lets the previews serve a layer that production rejects.
func rejectCommit(s *site, r *stranger) {
	s.write("data/shelters.csv", "code,resident,lon,lat\n1,"+secret+",8.1,50.1\n")
	s.run("honua layer add data/shelters.csv")
	s.commit()
	s.deploy("staging")
	s.deploy("development")
	s.run("honua environment sync production; honua deployment reject -e production --reason confidential")
	r.neverSees("after a rejection", "shelters")
	s.run("honua environment show staging", "private")
	s.run("git revert --no-edit HEAD")
}

// addColumn migrates a live table, and then restarts the node, which forgets what it has detected.
func addColumn(s *site, r *stranger) {
	s.sql("ALTER TABLE wells ADD " + secret + " text DEFAULT '" + secret + "'")
	r.neverSees("after a migration", "wells")
	s.stop()
	s.start()
	r.sees("wells", "Spring")
	r.neverSees("after a migration and a restart", "wells")
}

// excludeKey leaves the keys of a table and of a file out of the published columns.
func excludeKey(s *site, r *stranger) {
	s.sql(`CREATE TABLE hives (keeper text PRIMARY KEY, kind text, geom geometry(Point, 4326));
		INSERT INTO hives VALUES ('` + secret + `', 'bees', 'POINT(8 50)')`)
	s.fails("honua layer add -e production --datasource gis --table public.hives --column kind", "keeper", "--id-column")

	s.write("data/cases.csv", "patient_id,ward,lon,lat\n"+secret+",A,8.1,50.1\n")
	s.run("honua layer add data/cases.csv --id-column patient_id && sed -i '/name: patient_id/d' environments/common/layers/cases.yaml")
	s.fails("honua validate -e production", "patient_id", "as feature ids")
	s.commit()
	s.fails("honua environment sync production --exit-code", "as feature ids")
	r.neverSees("with an excluded key", "cases")
	s.run("git revert --no-edit HEAD")
}

// rollBackAndRestore goes back to versions in which data were public that have been hidden since.
func rollBackAndRestore(s *site, r *stranger) {
	s.write("data/homes.csv", "code,resident,lon,lat\n1,"+secret+",8.1,50.1\n")
	s.write("data/flats.csv", "code,tenant,lon,lat\n1,"+secret+",8.2,50.2\n")
	s.run("honua layer add data/homes.csv && honua layer add data/flats.csv")
	s.publish()
	r.sees("homes", secret)
	s.run("honua cluster snapshot save ../night.snap")

	s.run("honua layer update homes --private")
	s.publish()
	s.run("honua deployment rollback -e production --reason drill")
	r.neverSees("after a rollback", "homes")

	s.run("sed -i '/name: tenant/d' environments/common/layers/flats.yaml")
	s.commit()
	restore := func(texts ...string) {
		s.stop()
		s.install("--paused")
		s.run("honua cluster snapshot restore ../night.snap --reason loss --yes", texts...)
	}
	restore()
	s.await("honua status", "tenant of flats; the layer homes")
	s.run("honua environment resume --all")
	r.neverSees("after a restore", "homes")
	r.neverSees("after a restore", "flats")
	r.neverSees("after a restore", "wells")

	s.run("mv .git ../unreachable")
	restore("honua environment resume publishes them", "production/homes")
	r.search("after a restore without Git", "homes")
	s.run("honua environment resume --all")
	r.sees("cities", "Tokyo")
}
