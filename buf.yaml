version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
    # The API's reference and its OpenAPI document are made from the comments.
    - COMMENTS
  ignore_only:
    # Only nodes use these files.
    COMMENTS:
      - proto/honua/gitops/v1/blob_service.proto
      - proto/honua/gitops/v1/capture_command.proto
      - proto/honua/gitops/v1/command.proto
      - proto/honua/gitops/v1/group_service.proto
      - proto/honua/gitops/v1/node_service.proto
      - proto/honua/gitops/v1/review_command.proto
      - proto/honua/gitops/v1/session_service.proto
      - proto/honua/gitops/v1/snapshot.proto
breaking:
  use:
    - FILE
