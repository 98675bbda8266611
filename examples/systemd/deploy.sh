#!/bin/sh
# The deploy.command of a plan, for services that systemd runs on this host as SERVICE@blue and
# SERVICE@green. order@.service is such a unit. It reads its version from a file in VERSION_DIR.
#
#   deploy: {command: ./deploy.sh 2.3.1}
#
# After give-up or rollback, each service gets the version that it had before the release.
set -eu
new_version=${1:?usage: deploy.sh VERSION}
dir=${VERSION_DIR:-/etc/bluegreen}

# version_of SERVICE prints the version to deploy.
version_of() {
	if [ "${BLUE_GREEN_RESTORE:-}" = true ]; then
		printf '%s\n' "${BLUE_GREEN_VERSIONS:-}" | awk -v service="$1" '$1 == service { print $2 }'
	else
		echo "$new_version"
	fi
}

units=
for service in $BLUE_GREEN_SERVICES; do
	version=$(version_of "$service")
	if [ -z "$version" ]; then
		echo "deploy.sh: the old version of $service is unknown; release it with a new plan" >&2
		exit 1
	fi
	bluegreen fence # ends the script if a newer deployment has begun
	unit=$service@$BLUE_GREEN_COLOR
	echo "BLUE_GREEN_VERSION=$version" >"$dir/$unit.new"
	mv "$dir/$unit.new" "$dir/$unit" # a unit that crashes may read the file at any time
	units="$units $unit"
done
[ -z "$units" ] || systemctl restart $units

for service in ${BLUE_GREEN_REMOVE:-}; do
	bluegreen fence
	systemctl stop "$service@$BLUE_GREEN_COLOR"
done
