#!/usr/bin/env bash
# Lets the command of a release write the test data in this folder. It needs Linux, ip, curl and the history of Git.
#
#   record.sh 0.4.0            finished, waiting and aborted: three states of one channel
#   record.sh 0.9.0 stages     one kind of record; see write_plan
#
# Each state is a folder with the backup, the plan as it was typed, and the identities of the running processes.
# The kind given also has the folder in which the host remembers its commands.
# Never record a folder again to make a test pass: users have these documents.
set -euo pipefail
declare -A commits=([0.1.0]=6b1b0fc [0.2.0]=46b6351 [0.3.0]=7b72a53d [0.4.0]=393b93bd [0.5.0]=1ec0f51b
	[0.6.0]=ad61c44c [0.7.0]=55d71d65 [0.8.0]=60d2aeeb [0.9.0]=6ce85463 [0.10.0]=c35ce385)
last=0.10.0 # its command runs Nacos
version=$1 kind=${2:-}
here=$(cd "$(dirname "$0")" && pwd)
builds=${BUILDS:-${TMPDIR:-/tmp}/bluegreen-releases}

build() { # build VERSION
	local dir=$builds/${commits[$1]} tags=
	case $1 in 0.1.0) tags=first ;; 0.9.0) tags=config ;; 0.10.0) tags=config,job ;; esac
	[ ! -x "$dir/shop" ] || return 0
	mkdir -p "$dir/src"
	git -C "$(git -C "$here" rev-parse --show-toplevel)" archive "${commits[$1]}" | tar -x -C "$dir/src"
	cp -r "$here/shop" "$dir/src/cmd/"
	go build -C "$dir/src" -tags "$tags" -o "$dir/" ./cmd/bluegreen ./cmd/shop
}

# The recording has its own network, host name and /etc/hosts. So the documents say nothing about this machine.
if [ $$ != 1 ]; then
	build "$version"
	build $last
	exec unshare --map-root-user --net --uts --mount --pid --fork --kill-child bash "$0" "$@"
fi
cd "$(mktemp -d)"
echo "$version $kind: the logs are in $PWD"
ip link set lo up
hostname host
echo '127.0.0.1 localhost host deploy.invalid' >hosts
mount --bind hosts /etc/hosts
unset "${!BLUE_GREEN_@}" XDG_STATE_HOME {http,https,HTTP,HTTPS}_{proxy,PROXY}
export HOME=$PWD XDG_CACHE_HOME=$PWD TZ=UTC BLUE_GREEN_NACOS_ADDR=127.0.0.1:8848 BLUE_GREEN_AUTHOR=ci@host
PATH=$builds/${commits[$version]}:$PATH
latest=$builds/${commits[$last]}/bluegreen

await() { # await SECONDS COMMAND...
	local end=$((SECONDS + $1))
	until "${@:2}" >/dev/null 2>&1; do
		[ $SECONDS -lt $end ] || { echo "$version $kind: timed out: ${*:2}" >&2; return 1; }
		sleep 2
	done
}

read_document() { curl -fs "127.0.0.1:8848/nacos/v1/cs/configs?group=BLUE_GREEN&dataId=$1"; }
has_status() { read_document bluegreen.release.shop | sed -n '/^state:/,/^since:/p' | grep -q "status: $1"; }
deploy() { curl -fs deploy.invalid -d '{"release": "v2", "color": "blue", "services": ["order", "stock"]}'; }

write_plan() { # write_plan RELEASE [KIND]
	local deploy='url: "http://deploy.invalid/"' versions="versions: {order: $1, stock: $1}"
	local ramp='steps: [50]' verify='manual: true' more=
	case ${2:-} in
	finished) ramp='steps: [50], hold: 15s' verify='manual: false' ;;
	waiting) ramp='steps: [50], hold: 15s' ;;
	versions | replacement) deploy+=", $versions" more='optionalReferences: [shop.Coupons]' ;;
	manual) deploy="manual: true, $versions" ;;
	stages) more='stages: [{name: first}, {name: second, channel: outlet, manual: true}]' ;;
	config) echo -n "version: $1" >shop.yaml && more='config: [{dataId: shop.yaml, file: shop.yaml}]' ;;
	writtenPlan) more='jobs: {ramp: true}' ;;
	completePlan) verify+=', finalHold: 20s' ;;
	latestPlan) verify+=', witness: false' ;;
	planFor070) more='traceURL: "https://jaeger.example/trace/{traceId}"' ;;
	planAfter070) more='optionalReferences: [shop.Coupons]' ;;
	idle) more='idle: true' ;;
	given) more='gates: [{name: smoke, command: "true"}, {name: alive, url: "http://127.0.0.1:8000/", headersFromEnv: {X-Host: HOME}}]' ;;
	cut) more='waits: {abortLimit: 3s}' ;;
	set | lane | barred) ;;
	*) echo "unknown kind $2" >&2 && return 1 ;;
	esac
	printf '%s\n' 'apiVersion: bluegreen/v1' 'channel: shop' "release: $1" 'first: blue' 'note: ticket-7' \
		"deploy: {$deploy}" "ramp: {$ramp}" "verify: {$verify}" ${more:+"$more"} >plan.yaml
}

apply() { # apply RELEASE KIND [FLAG]
	write_plan "$1" "$2"
	bluegreen apply plan.yaml "${@:3}" >>apply.log 2>&1 &
}

save() { # save STATE
	local dir=$here/$version/$1 command=bluegreen
	[ "$version" != 0.1.0 ] || command=$latest # 0.1.0 has no backup; the later command copies each text unchanged
	mkdir -p "$dir"
	"$command" backup "$dir/backup.json"
	cp plan.yaml "$dir/"
	cat ./*.identity >"$dir/processes.jsonl"
	chmod 644 "$dir"/*
	[ "$1" != given ] || cp -r --no-preserve=mode .local/state/bluegreen "$dir/"
}

"$latest" dev --panel '' >nacos.log 2>&1 &
await 30 curl -fs 127.0.0.1:8848/nacos/v1/cs/configs -d group=DEFAULT_GROUP -d dataId=shop.yaml --data-urlencode 'content=version: v1'
if [ -z "$kind" ]; then first=v0; else first=v1; fi
[ "$kind" != cut ] || touch job
shop platform $first >shop.log 2>&1 &
sleep 20 # until all processes have reported
bluegreen channel create shop --services order,stock
printf '%s\n' 4711 4712 ann >friends.txt
bluegreen list put friends friends.txt --owner sales
echo 'entry: [{name: friends, color: blue, owner: sales, when: [{attribute: user, list: friends}]}]' >gray.yaml
bluegreen gray set shop gray.yaml

case $kind in
"")
	apply v1 finished
	await 600 has_status completed
	wait $!
	save finished
	apply v2 waiting
	await 600 has_status waiting
	save waiting
	touch fault
	[ "$version" != 0.1.0 ] || bluegreen abort shop --note 'stock fails' # it has no gate for errors
	await 300 has_status aborted
	save aborted
	;;
manual)
	apply v2 manual
	await 600 has_status waiting
	deploy
	sleep 10
	save manual
	;;
replacement)
	apply v2 versions
	await 600 has_status waiting
	bluegreen abort shop --note 'wrong totals'
	await 300 has_status aborted
	apply v3 replacement --replace
	await 600 has_status waiting
	save replacement
	;;
set)
	write_plan v2 set
	sed -i '/^release:/d; /^first:/d' plan.yaml
	bluegreen apply plan.yaml --set order=v2 --set stock=v2 >>apply.log 2>&1 &
	await 600 has_status waiting
	save set
	;;
cut)
	apply v2 cut
	await 600 has_status waiting
	touch hang
	await 60 test -e hangs
	bluegreen job hold order settle --reason 'wrong totals' # a later run would hide the cut one
	bluegreen abort shop --note 'wrong totals'
	await 300 has_status aborted
	save cut
	;;
barred)
	touch colourless
	apply v2 barred
	await 600 has_status failed
	rm order-neutral.identity # an operator stops that process
	save barred
	;;
*)
	[ "$kind" != stages ] || bluegreen channel create outlet --services coupon
	[ "$kind" != lane ] || bluegreen lane set coupons order --for tenant=qa,acme --note 'for QA'
	apply v2 "$kind"
	await 600 has_status waiting
	save "$kind"
	;;
esac
