# Comments each pull request of a configuration repository with what it would change. Copy this file to
# .github/workflows/honua-plan.yml and comment-plan.sh to .github/comment-plan.sh. GitHub lets the jobs of forks and of
# Dependabot write no comments: their plans are in the summary of the job.
# Copy install-honua.sh to .github/install-honua.sh too.
# Set the variable HONUA_VERSION to the version that the nodes run (honua version), or to the commit of a -dev build.
name: Honua plan
on: pull_request
permissions:
  contents: read
  pull-requests: write
jobs:
  plan:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: { fetch-depth: 0 } # plans compare commits
      - uses: actions/cache@v5
        with: { path: ~/.honua/bin/honua, key: "honua-${{ runner.arch }}-${{ vars.HONUA_VERSION }}" }
      - run: |
          test -x ~/.honua/bin/honua || bash .github/install-honua.sh ~/.honua/bin
          echo ~/.honua/bin >> "$GITHUB_PATH"
        env: { HONUA_VERSION: "${{ vars.HONUA_VERSION }}" }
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
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with: { name: honua-plan, path: honua-plan.html, if-no-files-found: ignore }
