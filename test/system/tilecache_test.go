//go:build system && slow

package system

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

// tileLayer is the model of a layer with a hundred rows that all have the same label.
type tileLayer struct {
	label, visible int
	private        bool
}

// tileVersion is a deployed commit. Its first layer is a table, and the others are files.
type tileVersion struct {
	commit string
	layers [3]tileLayer
}

type tileStory struct {
	t        *testing.T
	cluster  *harness.Cluster
	active   tileVersion
	rows     int                         // the label in the table
	requests int                         // makes filters unique
	earlier  map[string]harness.Response // by path
}

func labelledFile(label int) string {
	var file strings.Builder
	file.WriteString("id,label,lon,lat\n")
	for id := 1; id <= 100; id++ {
		fmt.Fprintf(&file, "%d,%d,%[1]d.5,47.5\n", id, label)
	}
	return file.String()
}

func TestCachedTilesEqualUncachedOnes(t *testing.T) {
	server := postgres.ForTest(t)
	run := func(database, sql string) {
		if err := server.Run(t.Context(), database, sql); err != nil {
			t.Fatal(err)
		}
	}
	run("postgres", "CREATE DATABASE wells TEMPLATE "+postgres.Template)
	run("wells", `CREATE TABLE wells (id int PRIMARY KEY, label int, geom geometry(Point, 4326));
		INSERT INTO wells SELECT i, 0, ST_Point(i, 47, 4326) FROM generate_series(1, 100) i`)
	c := harness.Start(t, harness.Options{Nodes: 1, Secure: true})
	c.Repo.Write("environments/development/datasources.json", fmt.Sprintf(`{"datasources":[
		{"id":"s0","type":"PostgreSQL","connectionString":%q}, {"id":"s1","type":"CSV","path":"1.csv"}, {"id":"s2","type":"CSV","path":"2.csv"}]}`,
		server.Net(postgres.Admin, postgres.AdminPassword, "wells")))
	s := &tileStory{t: t, cluster: c, earlier: map[string]harness.Response{}}
	s.deploy([3]tileLayer{{visible: 100}, {label: 1, visible: 100}, {label: 2, visible: 100}})

	random := rand.New(rand.NewPCG(harness.Seed(t), 0))
	actions := slices.Repeat([]string{"export", "filter", "access", "rows", "rollback", "remove"}, 3)
	for step, i := range random.Perm(len(actions)) {
		before := s.active
		next := before.layers
		anyLayer := random.IntN(3)
		file := 1 + random.IntN(2)
		t.Logf("%s after %+v", actions[i], next)
		switch actions[i] {
		case "rows":
			s.rows++
			run("wells", "UPDATE wells SET label = label + 1")
			s.check()
			continue
		case "filter":
			next[anyLayer].visible--
		case "access":
			next[anyLayer].private = !next[anyLayer].private
		default:
			next[file].label = 10 + step
		}
		s.deploy(next)
		switch actions[i] {
		case "rollback":
			c.CLI("deployment", "rollback", "-e", "development", "--reason", "wrong export").Expect(t, 0)
			s.await(before)
		case "remove":
			sum := sha256.Sum256([]byte(labelledFile(before.layers[file].label)))
			c.CLI("data", "remove", hex.EncodeToString(sum[:]), "--reason", "personal data").Expect(t, 0)
			s.check()
		}
	}
}

func (s *tileStory) deploy(layers [3]tileLayer) {
	var definitions []string
	for i, layer := range layers {
		definition := fmt.Sprintf(`"id":"l%d","title":"Wells","datasource":"s%[1]d","idColumn":"id","filter":"id <= %d",
			"properties":[{"name":"label","type":"integer"}]`, i, layer.visible)
		if layer.private {
			definition += `,"access":"private"`
		}
		if i == 0 {
			definition += `,"table":"wells","geometryColumn":"geom","geometryType":"Point","srid":4326`
		} else {
			s.cluster.Repo.Write(fmt.Sprintf("environments/development/%d.csv", i), labelledFile(layer.label))
		}
		definitions = append(definitions, "{"+definition+"}")
	}
	s.cluster.Repo.Write("environments/development/metadata.json", `{"services":[{"id":"s","title":"s","layers":[`+strings.Join(definitions, ",")+"]}]}")
	commit := s.cluster.Repo.Commit("Change the wells")
	harness.Eventually(s.t, harness.DeployWithin, func() error {
		e, err := s.cluster.Environment("development")
		if err != nil {
			return err
		}
		d := e.GetCurrentDeployment()
		if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
			s.cluster.Accept(d.GetId()).Expect(s.t, 0)
		}
		if d.GetCommit() != commit || d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_COMPLETED {
			return fmt.Errorf("%s is %v: %s", d.GetId(), d.GetState(), d.GetErrorMessage())
		}
		return nil
	})
	s.await(tileVersion{commit: commit, layers: layers})
}

func (s *tileStory) await(version tileVersion) {
	s.cluster.AwaitServed("development", version.commit)
	s.cluster.AwaitSettled("development")
	s.active = version
	s.check()
}

// check compares each layer's tile with the model, and with one that no cache can have because its filter is new.
func (s *tileStory) check() {
	for i, layer := range s.active.layers {
		if i == 0 {
			layer.label = s.rows
		}
		path := fmt.Sprintf("/ogc/collections/l%d/tiles/WebMercatorQuad/0/0/0", i)
		s.requests++
		uncached := s.get(fmt.Sprintf("%s?filter=label%%3E-%d", path, s.requests))
		for range 2 {
			got := s.get(path)
			if got.Code != uncached.Code || (got.Code == http.StatusOK) == layer.private {
				s.t.Fatalf("%s: status %d, uncached %d, for %+v", path, got.Code, uncached.Code, layer)
			}
			if layer.private {
				continue
			}
			features := tiles.Decode(s.t, got.Body).Features
			if !bytes.Equal(got.Body, uncached.Body) || len(features) != layer.visible || features[0].Tags["label"] != float64(layer.label) {
				s.t.Fatalf("%s: %d bytes, uncached %d; %v for %+v", path, len(got.Body), len(uncached.Body), features, layer)
			}
			earlier := s.earlier[path]
			if sameTag := got.Header.Get("Etag") == earlier.Header.Get("Etag"); sameTag != bytes.Equal(got.Body, earlier.Body) {
				s.t.Fatalf("%s: only one of ETag and tile has changed; same ETag: %t", path, sameTag)
			}
			s.earlier[path] = got
		}
	}
}

func (s *tileStory) get(path string) harness.Response {
	response, err := s.cluster.Nodes[0].Get(s.t.Context(), path)
	if err != nil {
		s.t.Fatal(err)
	}
	return response
}
