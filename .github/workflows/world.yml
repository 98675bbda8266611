name: World
on:
  schedule: [{cron: "41 1 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
env: {BLUEGREEN_REQUIRE_REPLAY: "1"}
jobs:
  random-stories:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      # Each run has seeds of its own. It also draws 600 trains, 600 nights without a person, and 150 working days.
      - run: make world SEED="$((GITHUB_RUN_NUMBER * 100000))" N=3000
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with: {name: journals, path: bin/journals}
  # The stories of make stories, with other seeds. A broken promise fails at once, and a missed expectation as a rate.
  other-seeds:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: make stories SEED="$((GITHUB_RUN_NUMBER * 100000))" SEEDS=40
  # The rates and times of docs/performance.md, with the bounds of each aim.
  aims:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: make stories RUN=TestAims ARGS='-test.v -aims 100'
      - run: make stories RUN=TestWaitsOfTeams ARGS='-test.v -pushes 192'
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with: {name: aim-journals, path: bin/journals}
  # The figures of trains in docs/performance.md. The rate of the quiet service needs the most runs.
  trains:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        include:
          - {tests: TestTrainAims, trains: 10}
          - {tests: TestTrainPace/(good|hotfix|catalog|voucher), trains: 40}
          - {tests: TestTrainPace/wallet, trains: 200}
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: make stories RUN='${{ matrix.tests }}' ARGS='-test.v -trains ${{ matrix.trains }}'
  # The figures of neighbours in docs/performance.md. 23 seeds are about 300 good releases.
  neighbors:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: make stories RUN=TestNeighborAims ARGS='-test.v -neighbors 23'
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with: {name: neighbor-journals, path: bin/journals}
  # With 300 releases, a row without an abort shows a rate below 1 % with 95 % confidence.
  # A row of good code fails if more than 1 % of its releases are aborted.
  false-aborts:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        include:
          # The real command and SDK. At most 2 % of the releases may need a person.
          - command: make stories RUN=TestFiguresOfTheManual/^good_code ARGS='-test.v -runs 300'
          # The verdict and the response, under many conditions. At most 5 % may ask.
          - command: go test ./internal/control/verdict -v -timeout 290m -run TestAbortRatesOfSimulatedReleases/rows/^is_as_good -runs 300
          - command: go test ./internal/control/verdict -v -timeout 290m -run 'TestVerdictsUnderProductionConditions|TestColdCacheIsNotSlowCode' -runs 300
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.27", check-latest: true}
      - run: ${{ matrix.command }}
