# Copy this file to .gitlab-ci.yml. Put release.yaml and your deployment script deploy.sh (start
# from examples/systemd) into the root of the repository. The runner needs the command bluegreen, and must
# reach Nacos and your hosts. Set BLUE_GREEN_NACOS_ADDR, BLUE_GREEN_NACOS_USERNAME and
# BLUE_GREEN_NACOS_PASSWORD as CI/CD variables. Build and publish the commit in an earlier stage.
#
# By default, GitLab starts the waiting jobs of a resource group in any order, and this file cannot change that. To release
# in the order of the commits, run this once after the first pipeline:
#
#   glab api --method PUT projects/:id/resource_groups/checkout --field process_mode=oldest_first
workflow:
  rules:
    # A schedule or a trigger would release the same commit again, even after its rollback.
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "push"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH && $CI_PIPELINE_SOURCE == "web" && $ALLOW_ABORTED == "true"
stages: [preview, release, restore, report]
variables:
  VERSION: $CI_COMMIT_SHA
  ALLOW_ABORTED:
    description: Release the newest commit again, although a gate has aborted it
    value: "false"
    options: ["false", "true"]

# --set names the services that this repository builds; all others keep their versions.
preview:
  stage: preview
  script:
    - bluegreen plan release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --allow-aborted="${ALLOW_ABORTED:-false}"

# After an abort by a gate, this job rolls back and fails. exec lets the command get the signal when the job is
# cancelled. --replace takes over from a cancelled, aborted or failed release if --set names all services that it
# changes. The job waits for any other release, also for a paused one.
release:
  stage: release
  resource_group: checkout
  environment: production
  timeout: 4h
  script:
    - exec bluegreen apply release.yaml --set "web=$VERSION,order=$VERSION" --release "$VERSION" --allow-aborted="${ALLOW_ABORTED:-false}" --fail-fast --wait 1h --replace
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

# A button that rolls back the release of this pipeline, also after later releases of other services. It waits only if
# another release holds the services, and then goes before the waiting releases.
rollback:
  stage: restore
  when: manual
  needs: []
  script:
    - exec bluegreen rollback checkout "$VERSION" --fail-fast --wait 30m

report:
  stage: report
  when: always
  script:
    - bluegreen report checkout "$VERSION" >report.md
  artifacts: {paths: [report.md]}
