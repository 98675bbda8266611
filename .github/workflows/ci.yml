name: CI
on:
  push: {branches: [main]}
  pull_request:
  schedule: [{cron: "17 3 * * 1"}] # advisories appear without a commit
  workflow_call:
permissions: {contents: read}
jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix: # together: .ci/run all
        parts: [lint lint_tests, test slow_tests shop, stories world, race, race_engine, rpc processes, journeys, comparison, releases more_releases, servers, kubernetes kubernetes_java frameworks, benchmarks prometheus]
    # .ci/run installs packages of Debian, and the tests of the controller create namespaces.
    container: {image: "golang:1.27-bookworm", options: --privileged --init}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {fetch-depth: 0, persist-credentials: false} # the comparison builds the last release
      - uses: mamba-org/setup-micromamba@v2.0.5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run ${{ matrix.parts }}
  macos: # the two commands of the README, a release and the watchdog of deployments, with the make and the shell of the system
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: go run ./examples/shop
      - run: make -k test slow-tests
        if: ${{ !cancelled() }}
      - run: make processes IN='./internal/system/shell ./internal/test/journey'
        if: ${{ !cancelled() }}
  promises:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix: {target: [api, vuln]}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {fetch-depth: 0, persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true, cache-dependency-path: "**/go.sum"}
      - run: make ${{ matrix.target }}
