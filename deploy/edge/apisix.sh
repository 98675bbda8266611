#!/bin/sh
# Sets the weights of a route's traffic-split plugin in APISIX as a channel's share
# says, for bluegreen --on-publish. The upstreams are ROUTE-blue and ROUTE-green.
#
#   APISIX_ADMIN=http://127.0.0.1:9180 APISIX_KEY_FILE=/run/secrets/apisix \
#   bluegreen share checkout 1:3 --on-publish 'deploy/edge/apisix.sh checkout web'
set -eu
channel=${1:?missing argument CHANNEL} route=${2:?missing argument ROUTE}
[ "$BLUE_GREEN_CHANNEL" = "$channel" ] || exit 0 # another channel's publish

blue=$BLUE_GREEN_SHARE_BLUE green=$BLUE_GREEN_SHARE_GREEN
if [ "$BLUE_GREEN_STATE" != active ]; then
	blue=1 green=1 # no release: split evenly
fi
# Pass the key on standard input, because every user of the host can read arguments.
printf 'header = "X-API-KEY: %s"\n' "$(cat "${APISIX_KEY_FILE:?}")" |
	curl --silent --show-error --fail --max-time 10 --config - \
		--request PATCH "${APISIX_ADMIN:?}/apisix/admin/routes/$route" \
		--data "{\"plugins\":{\"traffic-split\":{\"rules\":[{\"weighted_upstreams\":[
			{\"upstream_id\":\"$route-blue\",\"weight\":$blue},
			{\"upstream_id\":\"$route-green\",\"weight\":$green}]}]}}}" >/dev/null
