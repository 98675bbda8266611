#!/bin/sh
# Keeps a drained colour of an entry with bghttp.AsEntry out of nginx, for bluegreen --on-publish.
# It writes the file that it is given, which http{} includes:
#
#   bluegreen hook checkout --watch --on-publish 'deploy/edge/nginx-entry.sh checkout /etc/nginx/conf.d/bluegreen.conf'
#
# and proxy_pass uses the variable: proxy_pass http://web_$bluegreen_color;
#
# Give each server of the upstreams max_fails=0. Otherwise nginx removes the servers of the old code
# when the requests that they pass on to the new code time out.
#
# nginx leaves a colour when that is drained, and returns when the other one is drained or the release
# ends. So new code receives no request from nginx before it is accepted.
set -eu
case $BLUE_GREEN_STATE/${BLUE_GREEN_DRAINED?needs bluegreen 0.3.0 or later} in
active/blue) export BLUE_GREEN_SHARE_BLUE=0 BLUE_GREEN_SHARE_GREEN=1 ;;
active/green) export BLUE_GREEN_SHARE_BLUE=1 BLUE_GREEN_SHARE_GREEN=0 ;;
active/) [ ! -e "${2:?missing argument FILE}" ] || exit 0 ;;
esac
exec "$(dirname "$0")/nginx.sh" "$@"
