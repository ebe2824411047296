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
