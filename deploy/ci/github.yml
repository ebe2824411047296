# Comments each pull request of a configuration repository with what it would change. Copy this file to
# .github/workflows/honua-plan.yml and comment-plan.sh to .github/comment-plan.sh. GitHub lets the jobs of forks and of
# Dependabot write no comments: their plans are in the summary of the job.
# Copy install-honua.sh to .github/install-honua.sh too.
# Set HONUA_VERSION below. It is no variable of the repository, because the jobs of forks do not get those.
name: Honua plan
on: pull_request
permissions:
  contents: read
  pull-requests: write
env:
  HONUA_VERSION: 0.14.0 # the version that the nodes run (honua version), or the commit of a -dev build
jobs:
  plan:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 } # plans compare commits
      - uses: actions/cache@v5
        with: { path: ~/.honua/bin/honua, key: "honua-${{ runner.arch }}-${{ env.HONUA_VERSION }}" }
      - run: |
          test -x ~/.honua/bin/honua || bash .github/install-honua.sh ~/.honua/bin
          echo ~/.honua/bin >> "$GITHUB_PATH"
      - run: bash .github/comment-plan.sh
        env:
          HONUA_DIRECTORY: . # the folder that contains environments/
          BASE: HEAD^1 # the checkout is a merge; its first parent is the branch into which the request goes
          COMMENTS: ${{ github.api_url }}/repos/${{ github.repository }}/issues/${{ github.event.number }}/comments
          COMMENT: ${{ github.api_url }}/repos/${{ github.repository }}/issues/comments/ID
          UPDATE: PATCH
          AUTH: "Authorization: Bearer ${{ github.token }}"
          PAGE: ${{ github.workspace }}/honua-plan.html
          PAGE_URL: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}
      - uses: actions/upload-artifact@v7
        if: ${{ !cancelled() }}
        with: { path: honua-plan.html, archive: false, if-no-files-found: ignore }
