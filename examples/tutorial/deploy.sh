#!/bin/sh
# A release calls this script when a colour is drained, also for a rollback.
set -eu
for service in $BLUE_GREEN_SERVICES; do
	version=$(echo "$BLUE_GREEN_VERSIONS" | awk -v s="$service" '$1 == s { print $2 }')
	bluegreen fence # ends the script if this deployment is outdated
	./shop.sh restart "$service" "$BLUE_GREEN_COLOR" "$version"
done
