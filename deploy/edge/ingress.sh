#!/bin/sh
# Sets the weight of a canary ingress of ingress-nginx as a channel's share says,
# for bluegreen --on-publish. The main ingress leads to green, the canary to blue;
# see ingress.yaml. Further arguments go to kubectl, such as -n and --context.
#
#   bluegreen share checkout 1:3 --on-publish 'deploy/edge/ingress.sh checkout web-blue -n shop'
set -eu
channel=${1:?missing argument CHANNEL} ingress=${2:?missing argument INGRESS}
shift 2
[ "$BLUE_GREEN_CHANNEL" = "$channel" ] || exit 0 # another channel's publish

blue=$BLUE_GREEN_SHARE_BLUE green=$BLUE_GREEN_SHARE_GREEN
if [ "$BLUE_GREEN_STATE" != active ]; then
	blue=1 green=1 # no release: split evenly
fi
# ingress-nginx ignores a total of 100 or less. A colour with a share gets at least 1 of the total.
total=10000
weight=$(((blue * total + (blue + green) / 2) / (blue + green)))
if [ "$blue" -gt 0 ] && [ "$weight" -eq 0 ]; then weight=1; fi
if [ "$green" -gt 0 ] && [ "$weight" -eq "$total" ]; then weight=$((total - 1)); fi
prefix=nginx.ingress.kubernetes.io
exec kubectl annotate ingress "$ingress" "$@" --overwrite \
	"$prefix/canary-weight=$weight" "$prefix/canary-weight-total=$total"
