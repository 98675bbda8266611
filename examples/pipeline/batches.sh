#!/bin/sh
# Deploys new code to a drained colour, a few processes at a time: one of each service,
# then 2, 4, 8 and so on. A batch starts when the previous one runs the new code.
#
#   batches.sh CHANNEL COLOUR COMMAND...
#   batches.sh checkout blue ./restart.sh
#
# The script runs COMMAND for all processes of a batch in parallel. It appends the service,
# host, address, process id and boot id to the arguments. COMMAND must return when the old
# process has stopped. After a failure, run the script again: it continues from the state
# that the processes report. Use it as the COMMAND of deploy.sh in a pipeline, or as the
# deploy.command of a plan.
#
# VERSION is the version that the new code reports. Without it, the command finds that
# version from the restarted processes. SIZES, ALIVE, WARM and BATCH_LIMIT set the
# flags --sizes, --alive, --warm and --timeout of `bluegreen batch next`.
# BLUE_GREEN_NACOS_ADDR is the address of Nacos.
set -eu
if [ $# -lt 3 ]; then
	echo "usage: $0 CHANNEL COLOUR COMMAND..." >&2
	exit 2
fi
channel=$1 color=$2
shift 2
last=$(mktemp)
trap 'rm -f "$last"' EXIT
trap 'exit 130' INT TERM

while :; do
	code=0
	batch=$(bluegreen batch next "$channel" "$color" --keep "$last" --wait --timeout "${BATCH_LIMIT:-10m}" \
		--version "${VERSION:-}" --sizes "${SIZES:-doubling}" --alive "${ALIVE:-0}" --warm "${WARM:-0s}") || code=$?
	case $code in
	0) ;;
	12) exit 0 ;; # all processes have the new code
	*) exit "$code" ;;
	esac
	running=
	while read -r process; do
		# shellcheck disable=SC2086 # split the line into arguments
		"$@" $process </dev/null &
		running="$running $!"
	done <<-END
		$batch
	END
	for pid in $running; do
		wait "$pid"
	done
done
