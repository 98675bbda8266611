name: Upstream
on:
  schedule: [{cron: "17 3 * * 1"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  libraries:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        command:
          - make upstream
          - make upstream DUBBO_GO=develop NACOS_SDK=master GRPC_GO=master
          - make library-races
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: ${{ matrix.command }}
  servers:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    # .ci/install installs packages of Debian, and the suites create namespaces.
    container: {image: "golang:1.27-bookworm", options: --privileged --init}
    env: {BLUEGREEN_REQUIRE_REAL: "1"}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v2.0.5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - shell: bash
        run: |
          say() { echo "$*"; }
          . .ci/install
          make other-servers
