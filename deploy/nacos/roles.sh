#!/bin/sh
# Makes a user in Nacos 3 with the rights of a service or of an operator:
#
#   export NACOS=http://127.0.0.1:8848/nacos NACOS_ADMIN=nacos NACOS_ADMIN_PASSWORD=…
#   sh roles.sh service  order PASSWORD        # a process with the SDK, or all of them
#   sh roles.sh operator ann   PASSWORD        # the command, and bluegreen panel
#   sh roles.sh viewer   grafana PASSWORD      # bluegreen metrics, get, status
#
# NAMESPACE has the rules (default: public), REGISTRY_NAMESPACE the instances (default: the
# same), GROUP is BLUE_GREEN_NACOS_GROUP (default: BLUE_GREEN). CONFIG_GROUPS lists the groups with
# released configuration, as GROUP or NAMESPACE:GROUP: services read them, operators write them.
#
# The console of Nacos 3 gives rights for whole namespaces only; its API gives them by group
# and name. `bluegreen registry guard` and `restore` need an administrator of Nacos.
set -eu

[ $# -eq 3 ] || { sed -n '2,15s/^# \{0,1\}//p' "$0" >&2; exit 2; }
kind=$1 user=$2 password=$3
nacos=${NACOS:-http://127.0.0.1:8848/nacos}
rules=${NAMESPACE:-public}
registry=${REGISTRY_NAMESPACE:-$rules}
group=${GROUP:-BLUE_GREEN}
role=bluegreen-$kind

# Passwords go by standard input: every user of the machine can see arguments.
post() {
	path=$1
	shift
	curl --silent --show-error --fail-with-body -X POST "$nacos/v3/auth/$path" -H "Authorization: Bearer $token" "$@"
	echo
}

token=$(printf %s "$NACOS_ADMIN_PASSWORD" |
	curl --silent --show-error --fail-with-body "$nacos/v3/auth/user/login" --data-urlencode "username=${NACOS_ADMIN:-nacos}" --data-urlencode password@- |
	sed -n 's/.*"accessToken":"\([^"]*\)".*/\1/p')
[ -n "$token" ] || { echo "failed to log in to Nacos at $nacos; check NACOS_ADMIN and NACOS_ADMIN_PASSWORD" >&2; exit 1; }

may() { # ACTION RESOURCE…, where * stands for any text
	action=$1
	shift
	for resource; do
		printf '%s %s: ' "$action" "$resource"
		post permission --data-urlencode "role=$role" --data-urlencode "resource=$resource" --data-urlencode "action=$action"
	done
}

printf %s "$password" | post user --data-urlencode "username=$user" --data-urlencode password@-
post role --data-urlencode "role=$role" --data-urlencode "username=$user"

# To be told of changes, a client asks for "*" as group and name. One character stands for that.
may r "$rules:.:config/."

case $kind in
service)
	may r "$rules:$group:config/*"                       # the rules
	may rw "$rules:$group:naming/agent.*" \
		"$rules:$group:config/bluegreen.goodbye.*" \
		"$rules:$group:config/bluegreen.units.*" \
		"$rules:$group:config/bluegreen.selftest" \
		"$rules:${group}_JOB:*"                      # reports, goodbyes, notes of version sets, jobs
	may rw "$registry:*:naming/*" \
		"$registry:mapping:config/*" \
		"$registry:dubbo:config/*" \
		"$registry:DEFAULT_GROUP:config/*:[0-9a-f]+" \
		"$registry:[0-9a-f]*:config/*"               # instances, and what Dubbo writes down of applications
	;;
operator)
	may rw "$rules:$group:config/*" "$rules:${group}_JOB:config/*"
	may r "$rules:$group:naming/*" "$rules:${group}_JOB:naming/*" "$registry:*:naming/*"
	;;
viewer)
	may r "$rules:$group:*" "$rules:${group}_JOB:*" "$registry:*:naming/*"
	;;
*)
	echo "unknown role $kind: want service, operator or viewer" >&2
	exit 2
	;;
esac

# The right covers the originals and their copies. Viewers get none, because documents have secrets.
set -f
for entry in ${CONFIG_GROUPS:-}; do
	case $entry in *:*) ;; *) entry=$registry:$entry ;; esac
	case $kind in
	service) may r "$entry:config/*" ;;
	operator) may rw "$entry:config/*" ;;
	esac
done
