# Comments each pull request of a configuration repository with what it would change. Copy this file to
# .gitea/workflows/honua-plan.yml (Forgejo: .forgejo/workflows) and comment-plan.sh to .gitea/comment-plan.sh.
# The image of the runner needs curl and jq.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
name: Honua plan
on: pull_request
jobs:
  plan:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 } # plans compare commits
      - uses: actions/setup-go@v5
        with: { go-version: stable }
      - run: |
          case $HONUA_VERSION in [0-9]*.*) HONUA_VERSION=v$HONUA_VERSION ;; esac
          go install "github.com/honua-io/honua-gitops/cmd/honua@${HONUA_VERSION:?}"
        env: { HONUA_VERSION: "${{ vars.HONUA_VERSION }}" }
      - run: bash .gitea/comment-plan.sh
        env:
          HONUA_DIRECTORY: . # the folder that contains environments/
          BASE: ${{ github.event.pull_request.base.sha }}
          COMMENTS: ${{ github.server_url }}/api/v1/repos/${{ github.repository }}/issues/${{ github.event.number }}/comments
          COMMENT: ${{ github.server_url }}/api/v1/repos/${{ github.repository }}/issues/comments/ID
          UPDATE: PATCH
          AUTH: "Authorization: token ${{ github.token }}"
