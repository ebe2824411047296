# Go is generated beside the proto files. The plugins are built from the tools
# module, so that generating needs Go and its module proxy and nothing else.
version: v2
plugins:
  - local: [go, run, -modfile=internal/tools/go.mod, google.golang.org/protobuf/cmd/protoc-gen-go]
    out: proto
    opt: paths=source_relative
  - local: [go, run, -modfile=internal/tools/go.mod, google.golang.org/grpc/cmd/protoc-gen-go-grpc]
    out: proto
    opt: paths=source_relative
  # The OpenAPI document of the API's HTTP form.
  - local: [go, run, -C, internal/tools, ./openapi]
    out: api/console
    strategy: all
    # Only nodes call these services.
    exclude_types:
      - honua.gitops.v1.BlobService
      - honua.gitops.v1.FailoverService
      - honua.gitops.v1.LeadershipService
      - honua.gitops.v1.LinkService
      - honua.gitops.v1.NodeService
      - honua.gitops.v1.PeerService
      - honua.gitops.v1.ReplicaService
      - honua.gitops.v1.RepositoryService
      - honua.gitops.v1.SessionService
