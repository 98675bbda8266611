#!/bin/sh
# deploy.sh VERSION: a release calls this script when a colour is drained.
set -eu
for service in $BLUE_GREEN_SERVICES; do
	version=$1
	if [ "${BLUE_GREEN_RESTORE:-}" = true ]; then # a rollback names the old versions
		version=$(echo "$BLUE_GREEN_VERSIONS" | awk -v s="$service" '$1 == s { print $2 }')
	fi
	bluegreen fence # ends the script if this deployment is outdated
	./shop.sh restart "$service" "$BLUE_GREEN_COLOR" "$version"
done
