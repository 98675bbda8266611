#!/usr/bin/env bash
# apicheck.sh REVISION prints the incompatible changes of the Go API since a revision, and fails if there is one.
set -euo pipefail
cd "$(dirname "$0")/.."
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git archive "$1" | tar -x -C "$old"

failed=0
bin/apicheck "$old" . ./... || failed=1
bin/apicheck "$old/controller" controller ./api/... || failed=1
exit $failed
