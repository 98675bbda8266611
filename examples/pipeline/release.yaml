# The plan of github-actions.yml and gitlab-ci.yml. They give the commit as the version and as the name, so
# a repeated job continues its release, and a new commit begins a new one. This file stays as it is.
apiVersion: bluegreen/v1
channel: checkout
deploy:
  command: ./deploy.sh
verify: {hold: auto}
waits: {answer: 15m} # if the health gate asks and no operator answers, the job fails
