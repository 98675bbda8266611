#!/usr/bin/env bash
# apicheck.sh REVISION prints the incompatible changes of the Go API since a revision, and fails if there is one.
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git archive "$1" | tar -x -C "$old"

compare() { # compare FOLDER ARGUMENT...
	(cd "$old/$1" && "$root/bin/apidiff" -w "$old/api" "${@:2}")
	(cd "$1" && "$root/bin/apidiff" -incompatible "${@:2:$#-2}" "$old/api" "${@: -1}")
}
{
	compare . -m github.com/bluegreen-go/bluegreen
	compare controller ./api/v1alpha1
} 2> >(grep -v '^Ignoring internal package' >&2) | tee "$old/changes"
[ ! -s "$old/changes" ]
