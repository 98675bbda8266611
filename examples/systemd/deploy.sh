#!/bin/sh
# The deploy.command of a plan, for services that systemd runs on this host as SERVICE@blue and
# SERVICE@green. order@.service is such a unit. It reads its version from a file in VERSION_DIR.
#
#   deploy:
#     command: ./deploy.sh
#     versions: {order: 2.4.0, stock: 1.10}
#
# The release names the version of each service, also in a rollback. A plan without versions passes
# one new version for all its services instead: ./deploy.sh 2.3.1
set -eu
dir=${VERSION_DIR:-/etc/bluegreen}
common_version=${1:-}
[ "${BLUE_GREEN_RESTORE:-}" != true ] || common_version=

# version_of SERVICE prints the version that the release names.
version_of() {
	printf '%s\n' "${BLUE_GREEN_VERSIONS:-}" | while read -r name version; do
		[ "$name" != "$1" ] || printf '%s\n' "$version"
	done
}

units=
for service in $BLUE_GREEN_SERVICES; do
	version=$(version_of "$service")
	version=${version:-$common_version}
	if [ -z "$version" ]; then
		echo "deploy.sh: the version of $service is unknown; release it with a plan that has deploy.versions" >&2
		exit 1
	fi
	bluegreen fence # ends the script if a newer deployment has begun
	unit=$service@$BLUE_GREEN_COLOR
	printf 'BLUE_GREEN_VERSION=%s\n' "$version" >"$dir/$unit.new"
	mv "$dir/$unit.new" "$dir/$unit" # a unit that crashes may read the file at any time
	units="$units $unit"
done
[ -z "$units" ] || systemctl restart $units

for service in ${BLUE_GREEN_REMOVE:-}; do
	bluegreen fence
	systemctl stop "$service@$BLUE_GREEN_COLOR"
done
