//go:build system

package system

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

func TestDocumentedGRPCProxyCarriesAWatchAcrossALostNode(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Secure: true})
	address := fmt.Sprintf("127.0.0.1:%d", harness.TakePorts(t).Base())
	own := c.NodeFiles(c.Nodes[0])
	harness.StartNginx(t, address, strings.NewReplacer(
		"10.0.0.1:7700", c.Nodes[0].GRPC, "10.0.0.2:7700", c.Nodes[1].GRPC, "10.0.0.3:7700", c.Nodes[2].GRPC,
		"listen 7700", "listen "+address, "server.honua.", "server."+harness.ClusterName+".",
		"/etc/nginx/tls/gis.crt", own.Cert, "/etc/nginx/tls/gis.key", own.Key, "/etc/nginx/tls/ca.pem", c.CAFile(),
	).Replace(pages.One(t, "text grpc-proxy").Text))
	token := c.CLI("token", "create", "--identity", "script", "--role", "deployer@development").Expect(t, 0).Out
	proxied, err := client.New(client.Config{Addresses: []string{address}, TLS: c.TLS(harness.Credentials{}), Token: strings.TrimSpace(token)})
	if err != nil {
		t.Fatal(err)
	}
	defer proxied.Close()

	ctx, cancel := context.WithTimeout(t.Context(), 2*harness.StartWithin)
	defer cancel()
	commit := ""
	for m, err := range proxied.WatchDeployments(ctx, &pb.WatchDeploymentsRequest{}) {
		if err != nil {
			t.Fatal(err)
		}
		if commit == "" {
			c.Nodes[0].Kill() // nginx sends its first call there
			commit = c.Repo.AddLayer("development", "roads")
		}
		if m.GetEvent().GetAction() == "deployment.completed" && m.GetDeployment().GetCommit() == commit {
			break
		}
	}
	if _, err := proxied.Environments().SyncEnvironment(ctx, &pb.SyncEnvironmentRequest{Environment: "development"}); err != nil {
		t.Error(err)
	}
}
