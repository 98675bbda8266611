# Copy this file to .github/workflows/release.yml. Put release.yaml and your deployment script
# deploy.sh (start from examples/systemd) into the root of the repository. The runner needs the command
# bluegreen, and must reach Nacos and your hosts. Build and publish the commit before the job release.
name: Release
on:
  push: {branches: [main]}
  workflow_dispatch:
    inputs:
      release: {description: "The release to roll back; bluegreen releases lists them", required: true}
permissions: {contents: read}
env:
  VERSION: ${{ inputs.release || github.sha }}
  BLUE_GREEN_NACOS_ADDR: ${{ vars.NACOS_ADDR }}
  BLUE_GREEN_NACOS_USERNAME: ${{ vars.NACOS_USERNAME }}
  BLUE_GREEN_NACOS_PASSWORD: ${{ secrets.NACOS_PASSWORD }}
jobs:
  release:
    if: github.event_name == 'push'
    runs-on: self-hosted
    concurrency: release-checkout
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5.0.0
      # --set names the services that this repository builds; all others keep their versions.
      - name: preview
        run: bluegreen plan release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION"
      # After an abort by a gate, this step rolls back and fails. exec lets the command get the signal when the job is
      # cancelled. --replace takes over from a release that was cancelled, paused, aborted or has failed.
      - name: release
        run: exec bluegreen apply release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --fail-fast --wait 1h --replace
      # This reverts a failed deployment, and a cancelled release whose code was not accepted yet. Other stops, such as a
      # long outage, need a person.
      - name: restore
        if: failure() || cancelled()
        run: exec bluegreen rollback checkout "$VERSION" --if-faulty --fail-fast
      - name: report
        if: always()
        run: bluegreen report checkout "$VERSION" >>"$GITHUB_STEP_SUMMARY"
  # This job does not wait for a running release, so it needs a second runner.
  rollback:
    if: github.event_name == 'workflow_dispatch'
    runs-on: self-hosted
    steps:
      - uses: actions/checkout@v5.0.0
      - name: rollback
        run: exec bluegreen rollback checkout "$VERSION" --fail-fast
