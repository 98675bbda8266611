#!/bin/sh
# The deploy.command of a plan, for services with a Deployment SERVICE-COLOUR. It sets the
# image REGISTRY/SERVICE:VERSION and the label version. After give-up or rollback, it restores OLD.
# Further arguments go to kubectl. BLUE_GREEN_NACOS_ADDR names the Nacos of the release.
#
#   deploy: {command: deploy/kubernetes/set-image.sh registry.example 2.3.1 2.3.0 -n shop}
set -eu
if [ $# -lt 3 ]; then
	echo "usage: $0 REGISTRY VERSION OLD [KUBECTL FLAGS]" >&2
	exit 2
fi
registry=$1 version=$2
if [ "${BLUE_GREEN_RESTORE:-}" = true ]; then
	version=$3
fi
shift 3
template='{"spec":{"template":{"metadata":{"labels":{"version":"%s"}},"spec":{"containers":[{"name":"%s","image":"%s"}]}}}}'
for service in $BLUE_GREEN_SERVICES; do
	bluegreen fence # ends the script if BLUE_GREEN_FENCE is outdated
	# shellcheck disable=SC2059 # the template is a constant
	kubectl patch "deployment/$service-$BLUE_GREEN_COLOR" "$@" \
		--patch "$(printf "$template" "$version" "$service" "$registry/$service:$version")"
done
