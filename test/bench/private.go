package main

import (
	"context"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/honua-io/honua-gitops/api/auth"
	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// privateLayers asks one node for the same layer in a public and in a private environment, in turns.
func privateLayers(ctx context.Context, b *bench) error {
	repo, err := newRepositoryOf(b.t, "public", func() ([]scaffold.File, error) {
		var files []scaffold.File
		for _, access := range []string{"public", "private"} {
			files = append(files, scaffold.File{Path: "environments/" + access + "/metadata.json", Content: []byte(`{
				"dataSources":[{"id":"cities","type":"GeoJSON","connectionString":"cities.geojson"}],
				"services":[{"id":"gis","title":"GIS","access":"` + access + `","layers":[
					{"id":"cities","title":"Cities","datasource":"cities","geometryType":"Point","srid":4326}]}]}`)})
		}
		return files, nil
	})
	if err != nil {
		return err
	}
	cluster, err := b.startCluster(ctx, clusterSpec{
		repository: repo.fileURL(), nodes: 1, environments: []string{"public", "private"}, pollSeconds: 1, readers: true,
	})
	if err != nil {
		return err
	}
	defer cluster.stop()
	token, err := readerToken(ctx, cluster)
	if err != nil {
		return err
	}
	if err := grow(ctx, cluster, featureCount); err != nil {
		return err
	}
	n := cluster.Nodes[0]
	processes := map[string]int{"node": n.PID()}
	for _, name := range cluster.Environments {
		if err := awaitServed(ctx, n, "/environments/"+name+collectionsPath); err != nil {
			return err
		}
	}
	for _, load := range []asking{
		{name: "private/collections", path: func() string { return collectionsPath }},
		// net/http needs a second write for an answer above 4 KiB. The page size varies, so that the two extra headers of a
		// private layer do not push every answer over that limit.
		{name: "private/items-5-to-15", path: func() string { return randomPage(itemsPath, area{120, 60, 500}, 5+rand.IntN(11))() }},
	} {
		var shares, publicCPU, privateCPU []float64
		for range b.rounds {
			public, err := requests(ctx, 1, processes, n.HTTP, func() string { return "/environments/public" + load.path() })
			if err != nil {
				return err
			}
			private, err := requests(ctx, 1, processes, token+"@"+n.HTTP, func() string { return "/environments/private" + load.path() })
			if err != nil {
				return err
			}
			shares = append(shares, 100*private.rates[0]/public.rates[0])
			publicCPU = append(publicCPU, public.cpu["node"]...)
			privateCPU = append(privateCPU, private.cpu["node"]...)
		}
		b.add(load.name+"/of-public-rate", "percent", atLeast(90), shares...)
		if len(publicCPU) > 0 {
			b.add(load.name+"/cpu-public", "us", goal{}, publicCPU...)
			b.add(load.name+"/cpu-private", "us", goal{}, privateCPU...)
		}
	}
	return nil
}

func readerToken(ctx context.Context, cluster *running) (string, error) {
	token, err := auth.NewToken()
	if err != nil {
		return "", err
	}
	hash, err := auth.HashToken(token)
	if err != nil {
		return "", err
	}
	admin, err := cluster.client(0)
	if err != nil {
		return "", err
	}
	defer admin.Close()
	_, err = admin.Tokens().CreateToken(ctx, &pb.CreateTokenRequest{
		RequestId: client.NewRequestID(time.Now()), Hash: hash[:], ExpiresAt: timestamppb.New(time.Now().Add(time.Hour)),
		Grants: []*pb.Grant{{Role: pb.Role_ROLE_READER, Environment: "private", Service: "gis"}},
	})
	return token, err
}
