#!/bin/sh
# The hook that keeps the file PAUSE_FILE while a colour must not consume messages or run timers.
# It runs next to each instance:
#
#   bluegreen hook checkout --watch --on-publish './pause.sh blue'
set -eu
case ${1:?usage: pause.sh COLOUR} in
blue) stage=$BLUE_GREEN_STAGE_BLUE ;;
green) stage=$BLUE_GREEN_STAGE_GREEN ;;
esac
if [ "$BLUE_GREEN_STATE" = active ] && [ "$stage" != full ]; then
	touch "${PAUSE_FILE:-paused}"
else
	rm -f "${PAUSE_FILE:-paused}"
fi
