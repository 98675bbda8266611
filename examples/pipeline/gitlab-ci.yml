# Copy this file to .gitlab-ci.yml. Put release.yaml and your deployment script deploy.sh (start
# from examples/systemd) into the root of the repository. The runner needs the command bluegreen, and must
# reach Nacos and your hosts. Set BLUE_GREEN_NACOS_ADDR, BLUE_GREEN_NACOS_USERNAME and
# BLUE_GREEN_NACOS_PASSWORD as CI/CD variables. Build and publish the commit in an earlier stage.
workflow:
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
stages: [preview, release, restore, report]
variables:
  VERSION: $CI_COMMIT_SHA

# --set names the services that this repository builds; all others keep their versions.
preview:
  stage: preview
  script:
    - bluegreen plan release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION"

# After an abort by a gate, this job rolls back and fails. exec lets the command get the signal when the job is
# cancelled. --replace takes over from a release that was cancelled, paused, aborted or has failed.
release:
  stage: release
  resource_group: checkout
  environment: production
  timeout: 4h
  script:
    - exec bluegreen apply release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --fail-fast --wait 1h --replace
  # A cancelled pipeline starts no further job. So this reverts a cancelled release whose code was not accepted yet.
  variables: {RUNNER_AFTER_SCRIPT_TIMEOUT: 20m}
  after_script:
    - if [ "$CI_JOB_STATUS" = canceled ]; then exec bluegreen rollback checkout "$VERSION" --if-faulty --fail-fast; fi

# This reverts a failed deployment. Other stops, such as a long outage, need a person.
restore:
  stage: restore
  when: on_failure
  script:
    - exec bluegreen rollback checkout "$VERSION" --if-faulty --fail-fast

# A button that works during and after the release.
rollback:
  stage: restore
  when: manual
  needs: []
  script:
    - exec bluegreen rollback checkout "$VERSION" --fail-fast

report:
  stage: report
  when: always
  script:
    - bluegreen report checkout "$VERSION" >report.md
  artifacts: {paths: [report.md]}
