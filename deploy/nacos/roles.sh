#!/bin/sh
# Gives a user of Nacos 2 or 3 a role of its own, bluegreen.USER, with the rights of its kind:
#
#   export NACOS=http://127.0.0.1:8848/nacos NACOS_ADMIN=nacos NACOS_ADMIN_PASSWORD=…
#   sh roles.sh service  order PASSWORD        # the processes of a service with the SDK
#   sh roles.sh operator ann   PASSWORD        # the command, and bluegreen panel
#   sh roles.sh viewer   grafana PASSWORD      # bluegreen metrics, get, status
#
# NAMESPACE has the rules (default: public), REGISTRY_NAMESPACE the instances (default: the
# same), GROUP is BLUE_GREEN_NACOS_GROUP (default: BLUE_GREEN). CONFIG_GROUPS lists the groups with
# released configuration, as GROUP or NAMESPACE:GROUP: a service reads them, an operator writes them.
#
# LISTEN_NAMESPACES lists the namespaces in which other clients of this user get pushes:
# dubbo-go, or a client in bgconfig.Wrap. Nacos then also lets the user export ALL their
# documents. The default is NAMESPACE if the rules have it to themselves.
#
# A second run replaces the rights of the role. An existing user keeps its password.
set -euf

case $#:${1:-} in
3:service | 3:operator | 3:viewer) ;;
*) sed -n '2,17s/^# \{0,1\}//p' "$0" >&2; exit 2 ;;
esac
kind=$1 user=$2 password=$3
nacos=${NACOS:-http://127.0.0.1:8848/nacos}
rules=${NAMESPACE:-public}
registry=${REGISTRY_NAMESPACE:-$rules}
group=${GROUP:-BLUE_GREEN}
role=bluegreen.$user
[ ${#role} -le 50 ] || { echo "the user name $user is too long for the name of a role: use at most 40 characters" >&2; exit 2; }

# Nacos reads a resource as a regular expression, after it has replaced each * by .*
for name in "$rules" "$registry" "$group" ${CONFIG_GROUPS:-} ${LISTEN_NAMESPACES:-}; do
	case $name in *[!A-Za-z0-9_.:*-]*) echo "invalid namespace or group '$name': want letters, digits and _.:- with spaces between names" >&2; exit 2 ;; esac
done

case " public: $registry: ${CONFIG_GROUPS:-}" in
*" $rules:"*) listen=${LISTEN_NAMESPACES-} ;;
*) listen=${LISTEN_NAMESPACES-$rules} ;;
esac

# Nacos 2 has other paths, and leaves the namespace public out of most resources.
case $(curl --silent --output /dev/null --write-out '%{http_code}' "$nacos/v3/auth/user/list" || true) in
404 | 501) api=v1 public='(public)?' ;;
*) api=v3 public=public ;;
esac

may() { # ACTION RESOURCE…: prints rights as ACTION=RESOURCE, in which a dot is only a dot
	action=$1
	shift
	for resource; do echo "$action=$resource"; done | sed "s/\\./[.]/g; s/=public:/=$public:/"
}

dubbo_rights() { # NAMESPACE: Dubbo names its metadata by a revision, which is an MD5, a SHA-512 or 0
	revision='([0-9a-f]{32}|[0-9a-f]{128}|0)'
	may r "$1:dubbo:config/*"
	may rw "$1:mapping:config/*" "$1:$revision:config/*" "$1:(dubbo|DEFAULT_GROUP):config/*:$revision" "$1:dubbo:config/*:(provider|consumer):*"
}

wanted_rights() {
	case $kind in
	service)
		may r "$rules:$group:config/*"
		may rw "$rules:$group:naming/agent.*" "$rules:${group}_JOB:*" "$registry:[^:]+:naming/*" \
			"$rules:$group:config/bluegreen.(goodbye.*|units.*|selftest)"
		dubbo_rights "$registry"
		;;
	operator)
		may rw "$rules:$group(_JOB)?:config/*"
		may r "$rules:$group(_JOB)?:naming/*" "$registry:[^:]+:naming/*"
		;;
	viewer) may r "$rules:$group(_JOB)?:*" "$registry:[^:]+:naming/*" ;;
	esac
	for namespace in $listen; do may r "$namespace:[*]:config/[*]"; done
	# The right covers the originals and their copies. Viewers get none, because documents have secrets.
	for entry in ${CONFIG_GROUPS:-}; do
		case $entry in *:*) ;; *) entry=$registry:$entry ;; esac
		case $kind in
		service) may r "$entry:config/*" ;;
		operator) may rw "$entry:config/*" ;;
		esac
	done
}

# Passwords and the token are not arguments, which every user of the machine can see.
call() { # METHOD PATH FIELD…
	method=$1 path=$2
	shift 2
	[ $api = v3 ] || path=$(echo "$path" | sed 's/^[a-z]*/&s/; s,/list$,,') # user/list becomes users
	for field; do shift; set -- "$@" --data-urlencode "$field"; done
	[ "$method" = POST ] || set -- --get "$@"
	answer=$(curl --silent --show-error --fail-with-body -X "$method" "$nacos/$api/auth/$path" -H @/dev/fd/3 "$@" 3<<-END
		${token:+Authorization: Bearer $token}
	END
	) || { echo "Nacos at $nacos has refused $method $path: $answer" >&2; exit 1; }
	case $api:$answer in # after an exception, Nacos may answer with the status 200
	v3:*'"code":0,'* | v1:*'"code":200,'* | v1:*'"pageItems":'* | *'"accessToken":'*) printf '%s\n' "$answer" ;;
	*) echo "Nacos at $nacos has not confirmed $method $path: ${answer:-its core-auth.log has the cause}" >&2; exit 1 ;;
	esac
}

grant() { # FIELD…: a server may not know a new role until it reloads the roles, which it does every 15 s
	for delay in 1 2 4 8 8 8; do
		(call POST permission "$@") >/dev/null 2>&1 && return
		sleep $delay
	done
	call POST permission "$@" >/dev/null
}

list() { call GET "$@" pageNo=1 pageSize=1000 search=accurate; }

rights_of() { # ROLE
	page=$(list permission/list "role=$1") || exit
	printf '%s\n' "$page" | awk -F '"' '{ for (i = 1; i < NF; i++) { if ($i == "resource") r = $(i + 2); if ($i == "action") print $(i + 2) "=" r } }'
}

has() { printf '%s\n' "$1" | grep -qxF -- "$2"; } # LINES LINE

set_rights() { # ROLE RIGHTS: grants before it revokes, so that running processes keep what they need
	present=$(rights_of "$1")
	for right in $(printf '%s\n' "$2" | sort -u); do
		has "$present" "$right" && continue
		grant "role=$1" "action=${right%%=*}" "resource=${right#*=}"
		echo "$1: granted $right"
	done
	for right in $present; do
		has "$2" "$right" && continue
		call DELETE permission "role=$1" "action=${right%%=*}" "resource=${right#*=}" >/dev/null
		echo "$1: revoked $right"
	done
}

token=
token=$(printf %s "$NACOS_ADMIN_PASSWORD" | call POST user/login "username=${NACOS_ADMIN:-nacos}" password@- | sed -n 's/.*"accessToken":"\([^"]*\)".*/\1/p')
[ -n "$token" ] || { echo "failed to log in to Nacos at $nacos; check NACOS_ADMIN and NACOS_ADMIN_PASSWORD" >&2; exit 1; }

users=$(list user/list "username=$user")
case $users in
*"\"username\":\"$user\""*) echo "the user $user exists and keeps its password" ;;
*) printf %s "$password" | call POST user "username=$user" password@- >/dev/null ;;
esac
roles=$(list role/list "username=$user")
case $roles in *"\"role\":\"$role\""*) ;; *) call POST role "role=$role" "username=$user" >/dev/null ;; esac
set_rights "$role" "$(wanted_rights)"

# Up to 0.3.0, all services shared a role whose patterns for Dubbo also matched the groups of other
# teams. The first run narrows them for all its users.
shared=$(rights_of bluegreen-service)
members=$(list role/list role=bluegreen-service)
narrowed=$(printf '%s\n' "$shared" | sed -E '/^rw=[^:]*:(\[0-9a-f\]\*:config\/\*|dubbo:config\/\*|DEFAULT_GROUP:config\/\*:\[0-9a-f\]\+)$/d')
case $members in *'"username"'*) # Nacos grants nothing to a role without users
	for namespace in $(printf '%s\n' "$shared" | sed -n 's/^rw=\(.*\):\[0-9a-f\]\*:config.*/\1/p'); do
		narrowed=$(printf '%s\n' "$narrowed"; dubbo_rights "$namespace")
	done ;;
esac
set_rights bluegreen-service "$narrowed"
for old in bluegreen-service bluegreen-operator bluegreen-viewer; do
	case $roles in *"\"role\":\"$old\""*)
		call DELETE role "role=$old" "username=$user" >/dev/null
		echo "the user $user has left the shared role $old" ;;
	esac
done
