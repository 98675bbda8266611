# Copy this file to .github/workflows/release.yml. Put release.yaml and your deployment script
# deploy.sh (start from examples/systemd) into the root of the repository. The runner needs the command
# bluegreen, and must reach Nacos and your hosts. Build and publish the commit before the job release.
name: Release
on:
  push: {branches: [main]}
  workflow_dispatch:
    inputs:
      release: {description: "The release to roll back, also an earlier one; bluegreen releases lists them"}
      allow_aborted: {description: "Or release the newest commit again, although a gate has aborted it", type: boolean, default: false}
permissions: {contents: read}
# The runs that release wait for each other as a whole, so a slow build cannot be released after a newer commit. If
# several wait, GitHub cancels all but the newest. A rollback has a group of its own.
concurrency:
  group: ${{ (github.event_name == 'push' || inputs.allow_aborted && !inputs.release) && format('release-{0}', github.ref) || github.run_id }}
env:
  VERSION: ${{ inputs.release || github.sha }}
  ALLOW_ABORTED: ${{ inputs.allow_aborted }}
  BLUE_GREEN_NACOS_ADDR: ${{ vars.NACOS_ADDR }}
  BLUE_GREEN_NACOS_USERNAME: ${{ vars.NACOS_USERNAME }}
  BLUE_GREEN_NACOS_PASSWORD: ${{ secrets.NACOS_PASSWORD }}
jobs:
  release:
    if: github.event_name == 'push' || inputs.allow_aborted && !inputs.release && github.ref == 'refs/heads/main'
    runs-on: self-hosted
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5.0.0
      # --set names the services that this repository builds; all others keep their versions.
      - name: preview
        run: bluegreen plan release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --allow-aborted="${ALLOW_ABORTED:-false}"
      # After an abort by a gate, this step rolls back and fails. exec lets the command get the signal when the job is
      # cancelled. --replace takes over from a cancelled, aborted or failed release if --set names all services that it
      # changes. The step waits for any other release, also for a paused one.
      - name: release
        run: exec bluegreen apply release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --allow-aborted="${ALLOW_ABORTED:-false}" --fail-fast --wait 1h --replace
      # This reverts a failed deployment, and a cancelled release whose code was not accepted yet. Other stops, such as a
      # long outage, need a person.
      - name: restore
        if: failure() || cancelled()
        run: exec bluegreen rollback checkout "$VERSION" --if-faulty --fail-fast
      - name: report
        if: always()
        run: bluegreen report checkout "$VERSION" >>"$GITHUB_STEP_SUMMARY"
  # This job works during and after the release, so it needs a second runner. It waits only if another release holds the
  # services, and then goes before the waiting releases.
  rollback:
    if: inputs.release
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v5.0.0
      - name: rollback
        run: exec bluegreen rollback checkout "$VERSION" --fail-fast --wait 30m
