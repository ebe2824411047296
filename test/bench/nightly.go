package main

import (
	"bytes"
	"context"
	"crypto/sha1"
	"encoding/binary"
	"fmt"
	"hash"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// nightly measures the first deployment of a leader without a mirror, after one and after many versions of a data file.
func nightly(ctx context.Context, b *bench) error {
	var medians []float64
	for _, versions := range []int{1, b.versions} {
		took, err := firstDeployments(ctx, b, versions)
		if err != nil {
			return err
		}
		b.add(fmt.Sprintf("nightly/new-leader/%d-versions", versions), "ms", goal{}, took...)
		medians = append(medians, median(took))
	}
	b.add("nightly/new-leader/beside-one-version", "times", atMost(2), medians[1]/medians[0])
	return nil
}

func firstDeployments(ctx context.Context, b *bench, versions int) (took []float64, err error) {
	repo, err := newRepository(b.t, "development")
	if err != nil {
		return nil, err
	}
	export := newNightlyExport(repo)
	if err := export.writeHistory(b.t, versions); err != nil {
		return nil, err
	}
	cluster, err := b.startCluster(ctx, clusterSpec{
		repository: repo.httpURL(), environments: []string{"development"}, pollSeconds: neverSeconds,
	})
	if err != nil {
		return nil, err
	}
	defer cluster.stop()
	all, err := cluster.client(0)
	if err != nil {
		return nil, err
	}
	defer all.Close()
	for night := versions; night < versions+b.rounds; night++ {
		for _, n := range cluster.Nodes {
			if err := os.RemoveAll(filepath.Join(clusterDirectory(n), "mirror")); err != nil {
				return nil, err
			}
		}
		if _, err := all.Cluster().TransferLeadership(ctx, &pb.TransferLeadershipRequest{}); err != nil {
			return nil, err
		}
		export.commit(repo.repo.Object("blob", export.version(night)))
		begun := time.Now()
		if _, err := all.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: "development"}); err != nil {
			return nil, err
		}
		for _, n := range cluster.Nodes {
			if err := awaitServed(ctx, n, fmt.Sprintf("/ogc/collections/places/items/%d", firstNightID+night)); err != nil {
				return nil, err
			}
		}
		took = append(took, milliseconds(time.Since(begun)))
	}
	return took, nil
}

const (
	nightlyBytes = 15_000_000
	firstNightID = 1_000_000
	nightlyPlace = `{"type":"Feature","id":%d,"properties":{"name":"%[1]d"},"geometry":{"type":"Point","coordinates":[%.6f,%.6f]}}`
)

// nightlyExport is a data file whose last feature is another one each night.
type nightlyExport struct {
	*repository
	unchanged []byte
}

func newNightlyExport(r *repository) nightlyExport {
	random := rand.New(rand.NewPCG(1, 0))
	text := []byte(`{"type":"FeatureCollection","features":[`)
	for id := 0; len(text) < nightlyBytes; id++ {
		text = fmt.Appendf(text, nightlyPlace+",\n", id, random.Float64()*360-180, random.Float64()*170-85)
	}
	return nightlyExport{r, text}
}

func (nightlyExport) end(night int) []byte {
	return fmt.Appendf(nil, nightlyPlace+"]}", firstNightID+night, 9.0, 50.0)
}

func (e nightlyExport) version(night int) []byte {
	return append(bytes.Clone(e.unchanged), e.end(night)...)
}

func (e nightlyExport) commit(blob string) {
	e.repo.Commit(gitserver.Change{Files: map[string]gitserver.File{
		"places.geojson": {SHA: blob},
		"environments/development/metadata.json": {Content: `{"services":[{"id":"maps","title":"Maps","layers":[{"id":"places","title":"Places","datasource":"places"}]}],
			"dataSources":[{"id":"places","type":"GeoJSON","path":"/places.geojson"}]}`},
	}})
}

// writeHistory stores the versions as Git's garbage collection leaves them: one whole, and the others as deltas.
func (e nightlyExport) writeHistory(t testing.TB, versions int) error {
	pack := gitserver.NewPack()
	first := e.version(0)
	same := len(e.unchanged)
	base := pack.Next()
	pack.Whole("blob", first)
	shared := sha1.New()
	fmt.Fprintf(shared, "blob %d\x00%s", len(first), e.unchanged)
	for night := range versions {
		end := e.end(night)
		if night > 0 { // both sizes, a copy of the beginning, and the new end
			script := bytes.Repeat(binary.AppendUvarint(nil, uint64(len(first))), 2)
			script = append(script, 0xf0, byte(same), byte(same>>8), byte(same>>16))
			for part := range slices.Chunk(end, 127) {
				script = append(append(script, byte(len(part))), part...)
			}
			pack.Delta(base, script)
		}
		name, err := shared.(hash.Cloner).Clone()
		if err != nil {
			return err
		}
		_, _ = name.Write(end)
		e.commit(fmt.Sprintf("%x", name.Sum(nil)))
	}
	file := filepath.Join(e.repo.Dir, "objects", "pack", "pack-nightly.pack")
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(file, pack.Bytes(), 0o600); err != nil {
		return err
	}
	gitserver.Git(t, e.repo.Dir, "index-pack", file)
	gitserver.Git(t, e.repo.Dir, "repack", "-dq")
	gitserver.Git(t, e.repo.Dir, "config", "uploadpack.allowFilter", "true")
	return nil
}
