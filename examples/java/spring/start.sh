#!/bin/sh
# Starts the service. Build it with `mvn compile dependency:copy-dependencies`.
#
#   BLUE_GREEN_COLOR=blue BLUE_GREEN_VERSION=v1 ./start.sh -Dspring.cloud.nacos.server-addr=127.0.0.1:8848 -Dserver.port=8081
set -eu
exec java -cp "${CLASSPATH:-target/classes:target/dependency/*}" "$@" shop.OrderApplication
