package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/honua-io/honua-gitops/internal/support"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// debugAPI is a node that sends these parts. It then sends an error if there is one.
type debugAPI struct {
	*fakeAPI
	pb.UnimplementedDebugServiceServer
	parts  []*pb.CollectDebugResponse
	failed error
}

func (d *debugAPI) CollectDebug(_ *pb.CollectDebugRequest, out grpc.ServerStreamingServer[pb.CollectDebugResponse]) error {
	for _, part := range d.parts {
		if err := out.Send(part); err != nil {
			return err
		}
	}
	return d.failed
}

func (d *debugAPI) serve(t *testing.T) string {
	t.Helper()
	d.fakeAPI.more = func(server *grpc.Server) { pb.RegisterDebugServiceServer(server, d) }
	return d.fakeAPI.serve(t)
}

// opened reads a bundle. It returns the content of the files below the bundle's folder, and the index.
func opened(t *testing.T, path string) (map[string]string, support.Index) {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	inner, err := gzip.NewReader(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]string{}
	var index support.Index
	for files := tar.NewReader(inner); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			if err := json.Unmarshal([]byte(found["index.json"]), &index); err != nil {
				t.Fatal(err)
			}
			return found, index
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(files)
		if err != nil {
			t.Fatal(err)
		}
		root, name, _ := strings.Cut(header.Name, "/")
		if !strings.HasPrefix(root, "honua-debug-") {
			t.Errorf("%s is not in the bundle's folder", header.Name)
		}
		found[name] = string(content)
	}
}

// problemWith returns the problem of a file in a bundle's index.
func problemWith(index support.Index, name string) string {
	for _, p := range index.Problems {
		if p.Name == name {
			return p.Message
		}
	}
	return ""
}

// A bundle has everything that can be collected, and lists what cannot. It contains no secret, even if a node sends
// one.
func TestDebugBundle(t *testing.T) {
	t.Parallel()
	part := func(name, data, problem string) *pb.CollectDebugResponse {
		return &pb.CollectDebugResponse{NodeId: "node1", Name: name, Data: []byte(data), Error: problem}
	}
	api := &debugAPI{fakeAPI: &fakeAPI{}, parts: []*pb.CollectDebugResponse{
		part("log.txt", "a line\npassword=can", ""), part("log.txt", "ary\n", ""), part("gone.json", "", "no such file"), part("../../escape", "x", ""),
	}, failed: refusal(codes.Internal, "internal", "it broke with https://u:canary@h/")}
	address := api.serve(t)
	api.status = &pb.GetStatusResponse{LeaderId: "node1", Servers: []*pb.Server{{Id: "node1", GrpcAddress: address}, {Id: "node2", GrpcAddress: "127.0.0.1:1"}}}
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	r := honua(t, "debug", "bundle", path, "--address", address, "--duration", "30ms", "--interval", "10ms", "--cpu-profile", "1ms")
	if r.code != 0 || !strings.Contains(r.out, "files; look into it") || !strings.Contains(r.err, "not collected: nodes/node2") {
		t.Fatalf("%d %s%s", r.code, r.out, r.err)
	}
	found, index := opened(t, path)
	if got := found["nodes/node1/log.txt"]; got != "a line\npassword=[redacted]\n" {
		t.Errorf("log: %q", got)
	}
	if !strings.Contains(found["cluster/status.json"], `"leaderId": "node1"`) || found["nodes/node1/samples/001/log.txt"] == "" || found["client/version.json"] == "" {
		t.Errorf("%d files: %+v", len(found), index.Files)
	}
	for name, words := range map[string]string{
		"nodes/node1/gone.json": "no such file", "nodes/node1/../../escape": "not that of a file in the bundle", "nodes/node1/the rest": "it broke with https://[redacted]@h/",
		"nodes/node2": "no node answers", "cluster/members.json": "not implemented", "nodes/node1/cpu.pprof": "it broke",
	} {
		if got := problemWith(index, name); !strings.Contains(got, words) {
			t.Errorf("%s: %q, want %q", name, got, words)
		}
	}
	if again := honua(t, "debug", "bundle", path, "--address", address); again.code != 1 || !strings.Contains(again.err, "is there already") {
		t.Errorf("overwritten: %d %s", again.code, again.err)
	}
	if _, err := os.Stat(path); err != nil {
		t.Error(err)
	}
}

// A node of the last release ignores the request for a profile, and sends its usual files.
func TestDebugBundleNamesNodesWithoutCPUProfile(t *testing.T) {
	t.Parallel()
	api := &debugAPI{fakeAPI: &fakeAPI{}, parts: []*pb.CollectDebugResponse{{NodeId: "node1", Name: "log.txt"}}}
	path := filepath.Join(t.TempDir(), "bundle.tar.gz")
	r := honua(t, "debug", "bundle", path, "--address", api.serve(t), "--cpu-profile", "1ms")
	if r.code != 0 || !strings.Contains(r.err, "nodes/node1/cpu.pprof: the node cannot profile its CPU") {
		t.Errorf("%d %s%s", r.code, r.out, r.err)
	}
}

// If no node answers, there is no bundle, unless --config names a node on this machine. The bundle then has that node's
// files.
func TestDebugBundleWithoutANode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "bundle.tar.gz")
	if r := honua(t, "debug", "bundle", path, "--address", "127.0.0.1:1"); r.code != 1 || !strings.Contains(r.err, "no node answers") {
		t.Errorf("%d %s", r.code, r.err)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	node := t.TempDir()
	settings := filepath.Join(node, "appsettings.json")
	for file, content := range map[string]string{
		settings: strings.ReplaceAll(`{
  "GitOps": { "RepositoryUrl": "https://git.example.org/c.git", "StateDirectory": "%DIR%/state", "Watcher": { "Environment": "production" } },
  "Cluster": { "NodeId": "n1", "DataDirectory": "%DIR%/data", "RaftAddress": "127.0.0.1:7701", "GossipAddress": "127.0.0.1:7702",
    "BootstrapExpect": 1, "GossipKey": "Y2FuYXJ5LWdvc3NpcC1rIQ==" },
  "Api": { "GrpcAddress": "127.0.0.1:7700", "HttpAddress": "127.0.0.1:5000" }
}`, "%DIR%", filepath.ToSlash(node)),
		filepath.Join(node, "state", "production.json"): `{"environment":"production"}`,
	} {
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	input := strings.Repeat("noise\n", 10) + "key Y2FuYXJ5LWdvc3NpcC1rIQ== honua_" + strings.Repeat("a", 52) + "\n"
	r := honuaWith(t.Context(), t, input, "debug", "bundle", path, "--address", "127.0.0.1:1", "--config", settings, "--log", "-", "-o", "json")
	if r.code != 0 {
		t.Fatalf("%d %s", r.code, r.err)
	}
	found, index := opened(t, path)
	if !strings.Contains(found["local/state/production.json"], "production") || !strings.Contains(found["local/configuration.json"], `"Cluster.GossipKey"`) {
		t.Errorf("%+v", index.Files)
	}
	for name, content := range found {
		if strings.Contains(content, "Y2FuYXJ5") || strings.Contains(content, "aaaaaaaaaa") {
			t.Errorf("%s has a secret: %s", name, content)
		}
	}
	if !strings.Contains(problemWith(index, "local/journal.jsonl"), "open ") || !strings.Contains(found["local/log.txt"], "noise") {
		t.Errorf("%+v", index.Problems)
	}
	var shown struct {
		File string `json:"file"`
		support.Index
	}
	if err := json.Unmarshal([]byte(r.out), &shown); err != nil || shown.File != path || len(shown.Files) != len(index.Files) {
		t.Errorf("%v: %s", err, r.out)
	}
}

func TestDebugBundleFlags(t *testing.T) {
	for _, args := range [][]string{{"--duration", "-1s"}, {"--interval", "0s"}, {"--cpu-profile", "-1s"}, {"--cpu-profile", "61s"}, {"one", "two"}} {
		if r := honua(t, append([]string{"debug", "bundle"}, args...)...); r.code != 1 {
			t.Errorf("%v: %d %s", args, r.code, r.err)
		}
	}
}
