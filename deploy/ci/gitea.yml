# Comments each pull request of a configuration repository with what it would change. Copy this file to
# .gitea/workflows/honua-plan.yml (Forgejo: .forgejo/workflows) and comment-plan.sh to .gitea/comment-plan.sh.
# The image of the runner needs curl and jq.
# Copy install-honua.sh to .gitea/install-honua.sh too.
# Set HONUA_VERSION below. It is no variable of the repository, because the jobs of forks do not get those.
name: Honua plan
on: pull_request
env:
  HONUA_VERSION: 0.14.0 # the version that the nodes run (honua version), or the commit of a -dev build
jobs:
  plan:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
        with: { fetch-depth: 0 } # plans compare commits
      - uses: actions/setup-go@v5 # only for a version without an archive
        with: { go-version: stable }
      - run: bash .gitea/install-honua.sh ~/.honua/bin && echo ~/.honua/bin >> "$GITHUB_PATH"
      - run: bash .gitea/comment-plan.sh
        env:
          HONUA_DIRECTORY: . # the folder that contains environments/
          BASE: ${{ github.event.pull_request.base.sha }}
          COMMENTS: ${{ github.server_url }}/api/v1/repos/${{ github.repository }}/issues/${{ github.event.number }}/comments
          COMMENT: ${{ github.server_url }}/api/v1/repos/${{ github.repository }}/issues/comments/ID
          UPDATE: PATCH
          AUTH: "Authorization: token ${{ github.token }}"
          PAGE: ${{ github.workspace }}/honua-plan.html
          PAGE_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_number }}
      - uses: actions/upload-artifact@v3 # later versions refuse other hosts than GitHub
        if: ${{ !cancelled() }}
        with: { name: honua-plan, path: honua-plan.html, if-no-files-found: ignore }
