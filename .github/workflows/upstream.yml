name: Upstream
on:
  schedule: [{cron: "17 3 * * 1"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        target: [upstream, library-races, other-servers]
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
          make ${{ matrix.target }}
