name: Release
on:
  push: {tags: ["v*"]}
permissions: {contents: read}
jobs:
  check:
    uses: ./.github/workflows/ci.yml
  publish:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions: {contents: write}
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true, cache-dependency-path: "**/go.sum"}
      - run: printf %s "$REGISTRY_TOKEN" | docker login "${IMAGE%%/*}" --username "$REGISTRY_USER" --password-stdin
        env:
          REGISTRY_USER: ${{ secrets.REGISTRY_USER }}
          REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
      - uses: goreleaser/goreleaser-action@v6.3.0
        with: {version: v2.11.2, args: release --clean}
        env:
          GITHUB_TOKEN: ${{ github.token }}
