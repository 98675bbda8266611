name: World
on:
  schedule: [{cron: "41 1 * * *"}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  stories:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5.0.0
        with: {persist-credentials: false}
      - uses: actions/setup-go@v6.0.0
        with: {go-version: "1.26", check-latest: true}
      # Each run has seeds of its own.
      - run: make world SEED="$((GITHUB_RUN_NUMBER * 100000))" N=3000
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with: {name: journals, path: bin/journals}
