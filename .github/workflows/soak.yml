name: Soak
on:
  schedule: [{cron: "23 2 * * 6"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  long-form:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix: # together with other-servers in upstream.yml: make soak
        target: [soak-packages, stories, integration, kubernetes, journeys, real-journeys]
    # .ci/install installs packages of Debian, and the suites create namespaces.
    container: {image: "golang:1.27-bookworm", options: --privileged --init}
    env: {BLUEGREEN_SOAK: "1", BLUEGREEN_REQUIRE_REAL: "1", BLUEGREEN_REQUIRE_REPLAY: "1"}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {fetch-depth: 0, persist-credentials: false} # some suites build the last release
      - uses: mamba-org/setup-micromamba@v2.0.5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - shell: bash
        run: |
          say() { echo "$*"; }
          . .ci/install
          make ${{ matrix.target }}
