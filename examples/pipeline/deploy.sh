#!/bin/sh
# A pipeline step that deploys one colour. It waits until the colour is certified as
# drained, saves the certificate, deploys, and waits until all processes have converged.
#
#   deploy.sh CHANNEL COLOUR EVIDENCE COMMAND...
#   deploy.sh checkout blue certificate.json kubectl apply -f order-blue.yaml
#
# The script does not drain the colour: `bluegreen close` or a release with a plan does that.
# Archive the file EVIDENCE with the pipeline run. DRAIN_LIMIT and FOLLOW_LIMIT are the
# timeouts of the two waits. BLUE_GREEN_NACOS_ADDR is the address of Nacos.
set -eu
if [ $# -lt 4 ]; then
	echo "usage: $0 CHANNEL COLOUR EVIDENCE COMMAND..." >&2
	exit 2
fi
channel=$1 color=$2 evidence=$3
shift 3

code=0
bluegreen wait --drained --channel "$channel" --color "$color" --timeout "${DRAIN_LIMIT:-30m}" -o json >"$evidence" || code=$?
if [ "$code" -ne 0 ]; then
	cat "$evidence" >&2 # shows the remaining work
	echo "$0: $channel/$color is not drained (exit $code): nothing was deployed" >&2
	exit "$code"
fi

"$@"

bluegreen wait "$channel" --timeout "${FOLLOW_LIMIT:-10m}"
