#!/usr/bin/env bash
# dry-run.sh COMMAND: prints each run of tests that the command would start in the current folder, and starts none.
# A run is one line with tabs between its folder, its BLUEGREEN variables, the program and each argument.
exec 3>&1 >/dev/null

record() {
  printf '%s\t' "$PWD" "$(compgen -e BLUEGREEN_ | while read -r name; do [ -z "${!name}" ] || printf '%s ' "$name"; done)" "$@" >&3
  echo >&3
}

go() {
  case "$1 $2" in
    'test '*) record go "${@:2}" ;;
    'run ./cmd/suites') record suites "${@:3}" ;;
  esac
}

gotestsum() {
  while [ "$1" != -- ]; do shift; done
  record go "${@:2}"
}

# Executes only the lines that run tests. Lines with mktemp or log_path repeat tests with other libraries or settings.
make() {
  local lines line
  lines=$(command make -n --no-print-directory GO=go "$@") || exit
  while read -r line; do (eval "$line"); done < <(
    sed -e ':a' -e '/\\$/N; s/\\\n//; ta' <<<"$lines" | grep -E 'go test |\./cmd/suites|gotestsum .* -- |\.test' | grep -vE 'mktemp|log_path|go test .* -c ' |
      sed -E 's,bin/gotestsum,gotestsum,; s,"[^"]*/bin/stories\.test",record stories,; s,^bin/replay\.test,cd internal/test/replay \&\& record stories,'
  )
}

run_parts() {
  . .ci/parts
  [ $# -gt 0 ] || set -- "${landing[@]}"
  [ "$1" != all ] || set -- "${landing[@]}" "${further[@]}"
  for part in "$@"; do "part_$part" || exit; done
}

nproc() { echo 2; }

eval "${1/.ci\/run/run_parts}"
