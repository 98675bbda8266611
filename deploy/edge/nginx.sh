#!/bin/sh
# Makes nginx split new requests as a channel's share says, for bluegreen
# --on-publish. It writes the file that it is given, which http{} includes:
#
#   bluegreen share checkout 1:3 --on-publish 'deploy/edge/nginx.sh checkout /etc/nginx/conf.d/bluegreen.conf'
#
# and proxy_pass uses the variable: proxy_pass http://web_$bluegreen_color;
set -eu
channel=${1:?missing argument CHANNEL} file=${2:?missing argument FILE}
[ "$BLUE_GREEN_CHANNEL" = "$channel" ] || exit 0 # another channel's publish

blue=$BLUE_GREEN_SHARE_BLUE green=$BLUE_GREEN_SHARE_GREEN
if [ "$BLUE_GREEN_STATE" != active ]; then
	blue=1 green=1 # no release: split evenly
fi

# nginx refuses 0%, and accepts at most two decimal places.
{
	echo "# $channel, revision $BLUE_GREEN_REVISION. Written by nginx.sh."
	echo 'split_clients "$request_id" $bluegreen_color {'
	if [ "$blue" -gt 0 ] && [ "$green" -gt 0 ]; then
		awk -v b="$blue" -v g="$green" 'BEGIN {
			p = int(b * 10000 / (b + g) + 0.5)
			if (p < 1) p = 1
			if (p > 9999) p = 9999
			printf "\t%d.%02d%% blue;\n", p / 100, p % 100
		}'
	fi
	if [ "$green" -gt 0 ]; then
		printf '\t* green;\n'
	else
		printf '\t* blue;\n'
	fi
	echo '}'
} >"$file.new"

# Restore the old file if nginx rejects the new one.
if [ -e "$file" ]; then cp "$file" "$file.old"; fi
mv "$file.new" "$file"
if ! nginx -t -q; then
	if [ -e "$file.old" ]; then mv "$file.old" "$file"; else rm "$file"; fi
	exit 1
fi
rm -f "$file.old"
nginx -s reload
