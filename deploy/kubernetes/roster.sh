#!/bin/sh
# Prints how many processes of each colour there should be in a channel, and on which
# pods they may run, for bluegreen --replicas-hook. Further arguments go to kubectl, such as
# -n and --context.
#
#   bluegreen close checkout blue --replicas-hook 'deploy/kubernetes/roster.sh checkout -n shop'
set -eu
channel=${1:?missing argument CHANNEL}
shift
replicas=$(kubectl get deployments --selector "channel=$channel" "$@" \
	-o 'jsonpath={range .items[*]}{.metadata.labels.app}/{.metadata.labels.color}={.spec.replicas}{"\n"}{end}')
if [ -z "$replicas" ]; then
	echo "roster.sh: no Deployment has the label channel=$channel; check the namespace, and give Deployments and their pods the labels app, color and channel" >&2
	exit 1
fi
printf '%s\n' "$replicas"
# A missing process whose pod is gone is dead, unless a node is unreachable: a pod that was
# deleted by force may still run there. Then the script prints no pods, and bluegreen waits.
ready=$(kubectl get nodes "$@" \
	-o 'jsonpath={range .items[*]}{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}') || ready=
if [ -z "$ready" ] || printf '%s\n' "$ready" | grep -qvx True; then
	echo "roster.sh: cannot confirm that all nodes are ready, so a missing process may still run; make sure that the process has ended, then declare it dead with --dead" >&2
	exit
fi
kubectl get pods --selector "channel=$channel" "$@" \
	-o 'jsonpath={range .items[*]}alive {.metadata.labels.app} {.metadata.name}{"\n"}{end}'
